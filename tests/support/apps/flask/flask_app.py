import json
import os
import secrets

import dramatiq
import shop
from dramatiq_tasks import actor
from flask import Flask, abort, request, session
from flask_login import LoginManager, UserMixin, current_user, login_user, logout_user
from flask_session import Session

if "STREAM_QUEUE" in os.environ:
    from rq_jobs import add_awaited_jobs

HAS_OWN_SIGN_IN = "OWN_SIGN_IN" in os.environ


class User(UserMixin):
    def __init__(self, user_id: str) -> None:
        self.id = user_id


app = Flask(__name__)
app.secret_key = os.environ["SESSION_SECRET"]
app.config.update(SESSION_TYPE="redis", SESSION_REDIS=shop.run_recipe("SESSION_RECIPE")["SESSION_REDIS"])
app.config.from_prefixed_env()
Session(app)
LoginManager(app).user_loader(User)


@app.post("/sign-in")
def sign_in() -> str:
    if request.form["token"] != session.get("csrf_token"):
        abort(403)
    if HAS_OWN_SIGN_IN:
        session["user_id"] = int(request.form["user"])
    else:
        login_user(User(request.form["user"]))
    return ""


def cached_version(query: shop.Query) -> str:
    if cached := shop.redis.get(f"order:{query['id']}"):
        return str(json.loads(cached)["version"])
    order = {"user_id": query["id"], "version": query["version"], "padding": secrets.token_hex(int(query["size"]) // 2)}
    shop.redis.set(f"order:{query['id']}", json.dumps(order), ex=shop.HOUR_SECS)
    return str(query["version"])


@app.get("/<page>")
def respond(page: str) -> str:
    query = request.args
    user = current_user.get_id() or session.get("user_id")
    match page:
        case "sign-in":
            return f"token={session.setdefault('csrf_token', secrets.token_hex(20))}"
        case "sign-out":
            if "everywhere" in query:
                shop.redis.execute_command("SOJOURN.REVOKE", user)
            if HAS_OWN_SIGN_IN:
                del session["user_id"]
            else:
                logout_user()
        case "page":
            return cached_version(query)
        case "invalidate":
            shop.redis.delete(f"order:{query['id']}")
        case "lock" | "unlock" | "limited":
            return str(getattr(shop, page)(query))
        case "job":
            actor.send(query["id"])
        case "bulk":
            dramatiq.group(actor.message(job) for job in query["ids"].split(",")).run()
        case "awaited":
            add_awaited_jobs(query["ids"].split(","))
        case _:
            return str(shop.session_page(page, session, user, query))
    return ""


app.run(shop.HOST, shop.PORT)
