"""A node with the file of a case, and one HTTP connection to it."""

import json
import signal
import socket
import subprocess
import sys
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPMessage
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

# not PYTHONPATH, because people run this folder without a script
sys.path.append(str(Path(__file__).resolve().parents[1]))

import nodes
from cases import MACHINES, SECRET, UPSTREAM, File
from nodes import Refused

__all__ = ["PREAMBLE", "Node", "Refused", "Response"]

PREAMBLE = """\
public_url = "https://id.corp.test"
data = "data"
web = { listen = "127.0.0.1:0", trusted_proxies = ["127.0.0.1"] }
cluster.listen = "127.0.0.1:0"
metrics.listen = "127.0.0.1:0"
proxy.networks = ["127.0.0.1/32"]
sessions = { domain = "corp.test", idle = "7d", lifetime = "7d" }
""" + "".join(f'[apps.{name}]\nmachine = true\nsecret = "{SECRET}"\n' for name in MACHINES)

# Bound but not listening, so that no upstream is another program's port.
_upstream = socket.socket()
_upstream.bind(("127.0.0.1", 0))


def fill_in_upstream(text: str) -> str:
    return text.replace(UPSTREAM, f"http://127.0.0.1:{_upstream.getsockname()[1]}")


@dataclass(frozen=True)
class Response:
    status: int
    headers: HTTPMessage
    text: str

    def expect(self, *statuses: int) -> "Response":
        if self.status not in statuses:
            raise RuntimeError(f"unexpected status {self.status}: {self.text[:500]}")
        return self

    def json(self) -> Any:
        return json.loads(self.expect(200, 201).text)


class Node(nodes.Node):
    # a comparison starts thousands of nodes
    poll_secs = 0.02

    def __init__(self, binary: Path, folder: Path) -> None:
        super().__init__(binary, folder, folder / "log", environment={})
        self.connection: HTTPConnection | None = None

    def write(self, file: File) -> None:
        (self.folder / "sojourn.toml").write_text(PREAMBLE + fill_in_upstream(str(file)))

    def start(self, *flags: str) -> None:
        """Starts or restarts the node, with an empty log."""
        self.stop()
        self.log.unlink(missing_ok=True)
        super().start(*flags)

    def is_ready(self) -> bool:
        """Connects once the node logs `ready`, which it does after it has submitted its file."""
        for line in self.log.read_text().split("\n")[:-1]:
            if '"message":"ready"' in line:
                self.connection = HTTPConnection(json.loads(line)["address"], timeout=nodes.TIMEOUT_SECS)
                return True
        return False

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        if self.connection:
            self.connection.close()
        self.connection = None
        super().stop(how)

    def execute(self, *arguments: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        """Runs a command, which can read `SECRET` as a password or a client secret."""
        return super().execute(*map(fill_in_upstream, arguments), "--config", "sojourn.toml", stdin=stdin or SECRET)

    def settings(self) -> Any:
        return json.loads(self.run("settings", "show", "--json"))["values"]

    def request(self, method: str, path: str, headers: dict[str, str], body: bytes | None = None) -> Response:
        assert self.connection, "the node is not running"
        self.connection.request(method, path, body, {"Host": "id.corp.test", **headers})
        response = self.connection.getresponse()
        return Response(response.status, response.headers, response.read().decode())

    def post_form(self, path: str, headers: dict[str, str], form: dict[str, str]) -> Response:
        kind = {"Content-Type": "application/x-www-form-urlencoded", "Sec-Fetch-Site": "same-origin"}
        return self.request("POST", path, headers | kind, urlencode(form).encode())

    def post_json(self, path: str, headers: dict[str, str], body: object) -> Response:
        return self.request("POST", path, headers | {"Content-Type": "application/json"}, json.dumps(body).encode())
