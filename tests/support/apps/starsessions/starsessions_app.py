import secrets
from asyncio import to_thread
from urllib.parse import parse_qsl

import shop
import uvicorn
from redis.asyncio import Redis
from starlette.applications import Starlette
from starlette.middleware import Middleware
from starlette.requests import Request
from starlette.responses import PlainTextResponse
from starlette.routing import Route
from starsessions import SessionAutoloadMiddleware, SessionMiddleware
from starsessions.stores.redis import RedisStore

redis = Redis.from_url(shop.REDIS_URL)


async def respond(request: Request) -> PlainTextResponse:
    session, query = request.session, request.query_params
    text = ""
    match request.path_params["page"]:
        case "sign-in" if request.method == "GET":
            text = f"token={session.setdefault('csrf_token', secrets.token_hex(16))}"
        case "sign-in":
            session["user_id"] = int(dict(parse_qsl((await request.body()).decode()))["user"])
        case "sign-out":
            if "everywhere" in query:
                await redis.execute_command("SOJOURN.REVOKE", session["user_id"])
            session.clear()
        case page:
            text = await to_thread(shop.session_page, page, session, session.get("user_id"), query)
    return PlainTextResponse(text)


app = Starlette(
    routes=[Route("/{page}", respond, methods=["GET", "POST"])],
    middleware=[
        Middleware(SessionMiddleware, store=RedisStore(connection=redis)),
        Middleware(SessionAutoloadMiddleware),
    ],
)
uvicorn.run(app, host=shop.HOST, port=shop.PORT)
