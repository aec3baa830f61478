import secrets
from asyncio import to_thread

import aiohttp_session
import shop
from aiohttp import web
from aiohttp_session.redis_storage import RedisStorage
from redis.asyncio import Redis

redis = Redis.from_url(shop.REDIS_URL)


async def respond(request: web.Request) -> web.Response:
    session = await aiohttp_session.get_session(request)
    text = ""
    match request.match_info["page"]:
        case "sign-in" if request.method == "GET":
            text = f"token={session.setdefault('csrf_token', secrets.token_hex(16))}"
        case "sign-in":
            # the library's manual asks for this at a sign-in
            session = await aiohttp_session.new_session(request)
            session["user_id"] = int((await request.post())["user"])
        case "sign-out":
            if "everywhere" in request.query:
                await redis.execute_command("SOJOURN.REVOKE", session["user_id"])
            session.invalidate()
        case page:
            text = await to_thread(shop.session_page, page, session, session.get("user_id"), request.query)
    return web.Response(text=text)


app = web.Application()
aiohttp_session.setup(app, RedisStorage(redis))
app.router.add_route("*", "/{page}", respond)
web.run_app(app, host=shop.HOST, port=shop.PORT)
