"""The official MCP client for Python. Arguments: URL [DOCUMENT]. tests/slow/process/proxies/agents.rs has the dialogue."""

import asyncio
import sys
import traceback
import uuid

import httpx2
from mcp import Client
from mcp.client.oauth import (
    AuthorizationFailedError,
    Challenge,
    InMemoryOAuthStore,
    OAuthApp,
    UserAuth,
)
from mcp.client.streamable_http import streamable_http_client

URL = sys.argv[1]
DOCUMENT = sys.argv[2] if len(sys.argv) > 2 else None


async def read_line() -> str:
    return (await asyncio.to_thread(sys.stdin.readline)).strip()


async def ask_user(auth: UserAuth, challenge: Challenge | None) -> None:
    request = await auth.start_authorization(challenge=challenge)
    print("open", request.url, flush=True)
    await auth.finish_authorization(await read_line())


async def send_in_chunks(request: httpx2.Request) -> None:
    """For the same reason as in mcp_client.cjs."""
    if request.headers.pop("content-length", None):
        request.headers["transfer-encoding"] = "chunked"


async def call_tools(auth: UserAuth) -> str:
    async with (
        httpx2.AsyncClient(auth=auth, timeout=60, event_hooks={"request": [send_in_chunks]}) as http,
        Client(streamable_http_client(URL, http_client=http)) as client,
    ):
        arguments = {"key": str(uuid.uuid4())}
        has_progress = asyncio.Event()

        async def note_progress(progress: float, total: float | None, message: str | None) -> None:
            has_progress.set()

        user = await client.call_tool("whoami")
        held = asyncio.create_task(client.call_tool("hold", arguments, progress_callback=note_progress))
        await asyncio.wait_for(has_progress.wait(), 60)
        await client.call_tool("release", arguments)
        return f"{user.content[0].text}; {(await held).content[0].text}"


async def run(command: str, auth: UserAuth) -> str:
    if command == "call":
        return await call_tools(auth)
    before = await auth.get_tokens()
    is_new = (await auth.refresh()).refresh_token != before.refresh_token
    return f"{await call_tools(auth)}; {'new' if is_new else 'same'} refresh token"


async def main() -> None:
    app = OAuthApp(
        "Registered",
        store=InMemoryOAuthStore(),
        redirect_uri="http://127.0.0.1:4711/{issuer_hash}/callback",
        authorization_handler=ask_user,
        client_metadata_url=DOCUMENT,
    )
    auth = app.auth(URL, user_id="ada")
    while command := await read_line():
        try:
            print(await run(command, auth), flush=True)
        except* AuthorizationFailedError as errors:
            print("refused" if "access_denied" in "".join(traceback.format_exception(errors)) else errors, flush=True)


asyncio.run(main())
