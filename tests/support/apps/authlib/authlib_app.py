"""A Flask app with Authlib and Flask-Session. libraries/revocation/oidc.py describes its pages and variables."""

import os

from authlib.integrations.flask_client import OAuth
from flask import Flask, Response, request, session, url_for
from flask_session import Session
from redis import Redis

app = Flask(__name__)
app.secret_key = "a secret for this test"
app.config.update(SESSION_TYPE="redis", SESSION_REDIS=Redis.from_url(os.environ["REDIS_URL"]))
Session(app)
sojourn = OAuth(app).register(
    name="sojourn",
    server_metadata_url=f"{os.environ['ISSUER']}/.well-known/openid-configuration",
    client_id=os.environ["CLIENT_ID"],
    client_secret=os.environ["CLIENT_SECRET"],
    client_kwargs={"scope": "openid profile email", "code_challenge_method": "S256"},
)


@app.get("/login")
def login() -> Response:
    return sojourn.authorize_redirect(url_for("callback", _external=True))


@app.get("/callback")
def callback() -> str:
    session["user"] = sojourn.authorize_access_token()["userinfo"]
    return ""


@app.get("/session")
def show_user() -> str:
    return f"{session.get('user', {}).get('sub', '')},0,0"


@app.get("/failed-form")
def failed_form() -> str:
    session["old_input"] = request.args.to_dict()
    return ""


app.run("127.0.0.1", int(os.environ["PORT"]))
