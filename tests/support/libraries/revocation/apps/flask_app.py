"""A Flask app with Flask-Session and Flask-Login. instances.py describes its pages and variables."""

import json
import os
import secrets
import socket

from flask import Flask, abort, request, session
from flask_login import LoginManager, UserMixin, current_user, login_user, logout_user
from flask_session import Session
from redis import Redis


class User(UserMixin):
    def __init__(self, user_id: str) -> None:
        self.id = user_id


redis = Redis.from_url(os.environ["REDIS_URL"])
app = Flask(__name__)
app.secret_key = "a secret for this test"
app.config.update(SESSION_TYPE="redis", SESSION_REDIS=redis)
if prefix := os.environ["KEY_PREFIX"]:
    app.config["SESSION_KEY_PREFIX"] = prefix
app.config.from_prefixed_env()
Session(app)
LoginManager(app).user_loader(User)


@app.get("/sign-in")
def show_form() -> str:
    return f"token={session.setdefault('csrf_token', secrets.token_hex(20))}"


@app.post("/sign-in")
def sign_in() -> str:
    if request.form["token"] != session.get("csrf_token"):
        abort(403)
    if "OWN_SIGN_IN" in os.environ:
        session["user_id"] = int(request.form["user"])
    else:
        login_user(User(request.form["user"]))
    return ""


@app.get("/user")
def show_user() -> str:
    return current_user.get_id() or str(session.get("user_id", ""))


@app.get("/sign-out")
def sign_out() -> str:
    if "everywhere" in request.args:
        redis.execute_command("SOJOURN.REVOKE", show_user())
    if "OWN_SIGN_IN" in os.environ:
        del session["user_id"]
    else:
        logout_user()
    return ""


@app.get("/large")
def large() -> str:
    session["note"] = "Leave it at the door. " * 100
    return ""


@app.get("/slow")
def slow() -> str:
    session["visits"] = session.get("visits", 0) + 1
    with socket.create_connection(("127.0.0.1", int(request.args["gate"]))) as gate:
        gate.recv(1)
    return ""


@app.get("/failed-form")
def failed_form() -> str:
    session.update(old_input=request.args.to_dict(), next=request.full_path)
    return ""


@app.get("/cache")
def cache_record() -> str:
    user = request.args["user"]
    redis.set(f"{prefix}order:{user}", json.dumps({"user_id": user, "total": 1990}), ex=3600)
    return ""


@app.get("/cached")
def show_cached_user() -> str:
    return json.loads(redis.get(f"{prefix}order:{request.args['user']}") or "{}").get("user_id", "")


app.run("127.0.0.1", int(os.environ["PORT"]))
