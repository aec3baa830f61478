"""An aiohttp app with aiohttp-session. It has some of the pages of the apps in revocation/instances.py."""

import os
import secrets

import aiohttp_session
from aiohttp import web
from aiohttp_session.redis_storage import RedisStorage
from redis.asyncio import Redis


async def page(request):
    session = await aiohttp_session.get_session(request)
    match request.method, request.path:
        case "GET", "/sign-in":
            return web.Response(text=f"token={session.setdefault('csrf_token', secrets.token_hex(16))}")
        case "POST", "/sign-in":
            # the library's manual asks for this at a sign-in
            session = await aiohttp_session.new_session(request)
            session["user_id"] = int((await request.post())["user"])
        case "GET", "/failed-form":
            session.update(old_input=dict(request.query), next=request.path_qs)
    return web.Response(text=str(session.get("user_id", "")))


app = web.Application()
aiohttp_session.setup(app, RedisStorage(Redis.from_url(os.environ["REDIS_URL"])))
app.router.add_route("*", "/{page}", page)
web.run_app(app, host="127.0.0.1", port=int(os.environ["PORT"]))
