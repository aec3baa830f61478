"""Flask-Session with the recipe in RECIPE. It counts the visits of a session, and prints its port when it listens."""

import os
from typing import Any

from flask import Flask, session
from flask_session import Session
from werkzeug.serving import make_server


def count_visit() -> str:
    session["visits"] = session.get("visits", 0) + 1
    return str(session["visits"])


recipe: dict[str, Any] = {}
exec(os.environ["RECIPE"], recipe)  # noqa: S102
app = Flask(__name__)
app.config.update(SESSION_TYPE="redis", SESSION_REDIS=recipe["SESSION_REDIS"])
Session(app)
app.add_url_rule("/", view_func=count_visit, methods=["POST"])
server = make_server("127.0.0.1", 0, app, threaded=True)
print(server.port, flush=True)
server.serve_forever()
