"""A Flask app that signs people in with OpenID Connect by Authlib:

    python openid_app.py PORT

The test replaces the line SETTINGS by what `sojourn app add --for authlib` printed, and changes nothing else.
"""

import sys

from authlib.integrations.flask_client import OAuth
from flask import Flask, redirect, session

port = int(sys.argv[1])
app = Flask(__name__)
app.config.update(SECRET_KEY="keyboard cat", SESSION_COOKIE_NAME=f"app-{port}")
oauth = OAuth(app)

# SETTINGS


@app.get("/login")
def login():
    return oauth.sojourn.authorize_redirect()


@app.get("/callback")
def callback():
    session["user"] = oauth.sojourn.authorize_access_token()["userinfo"]["sub"]
    return redirect("/")


@app.get("/")
def start():
    user = session.get("user", "anonymous")
    return f'<!doctype html><title>App</title><link rel="icon" href="data:,"><p id="user">{user}</p>'


app.run(port=port)
