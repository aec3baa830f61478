"""A Starlette app with starsessions. It has some of the pages of the apps in revocation/instances.py."""

import os
import secrets
from urllib.parse import parse_qsl

import uvicorn
from redis.asyncio import Redis
from starlette.applications import Starlette
from starlette.middleware import Middleware
from starlette.responses import PlainTextResponse
from starlette.routing import Route
from starsessions import SessionAutoloadMiddleware, SessionMiddleware
from starsessions.stores.redis import RedisStore


async def page(request):
    session = request.session
    match request.method, request.url.path:
        case "GET", "/sign-in":
            return PlainTextResponse(f"token={session.setdefault('csrf_token', secrets.token_hex(16))}")
        case "POST", "/sign-in":
            session["user_id"] = int(dict(parse_qsl((await request.body()).decode()))["user"])
        case "GET", "/failed-form":
            session.update(old_input=dict(request.query_params), next=f"{request.url.path}?{request.url.query}")
    return PlainTextResponse(str(session.get("user_id", "")))


store = RedisStore(connection=Redis.from_url(os.environ["REDIS_URL"]))
app = Starlette(
    routes=[Route("/{page}", page, methods=["GET", "POST"])],
    middleware=[Middleware(SessionMiddleware, store=store), Middleware(SessionAutoloadMiddleware)],
)
uvicorn.run(app, host="127.0.0.1", port=int(os.environ["PORT"]))
