"""An MCP server without any sign-in code. The reverse proxy tells it who is calling.

    pip install mcp
    python mcp_server.py        listens on 127.0.0.1:9000; docs/integrate/agents.md is the guide
"""

from mcp.server.mcpserver import Context, MCPServer
from mcp.server.transport_security import TransportSecuritySettings

server = MCPServer("tools")


@server.tool()
def whoami(context: Context) -> str:
    """Returns the email address of the user in whose name the agent acts."""
    return (context.headers or {}).get("remote-email", "")


if __name__ == "__main__":
    # the proxy passes on its own host name, which a server on loopback refuses by default
    security = TransportSecuritySettings(allowed_hosts=["app.example.com", "app.example.com:*", "localhost:*"])
    server.run("streamable-http", host="127.0.0.1", port=9000, transport_security=security)
