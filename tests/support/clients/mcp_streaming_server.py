"""The MCP server of the examples at the address in the argument, with two more tools that test streaming."""

import asyncio
import logging
import runpy
import sys
from collections import defaultdict
from pathlib import Path

from mcp.server.mcpserver import Context

server = runpy.run_path(str(Path(__file__).parents[3] / "cluster/examples/mcp_server.py"))["server"]
released: defaultdict[str, asyncio.Event] = defaultdict(asyncio.Event)


@server.tool()
async def hold(key: str, context: Context) -> str:
    """Reports progress, and answers only after `release`. Behind a proxy that buffers, it never does."""
    await context.report_progress(1)
    await asyncio.wait_for(released[key].wait(), 30)
    has_token = "sjg_" in str(dict(context.headers or {}))
    return "streamed with a token" if has_token else "streamed without a token"


@server.tool()
async def release(key: str) -> str:
    released[key].set()
    return ""


host, port = sys.argv[1].split(":")
server.settings.log_level = "WARNING"
logging.disable(logging.INFO)
server.run("streamable-http", host=host, port=int(port))
