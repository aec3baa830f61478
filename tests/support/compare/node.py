"""One process of Sojourn on loopback, with its folder, its commands and one HTTP connection."""

import json
import socket
import subprocess
import time
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPMessage
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from cases import MACHINES, SECRET, UPSTREAM, File

TIMEOUT_SECS = 120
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


class Refused(Exception):
    """A node did not start, or a command failed."""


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


class Node:
    def __init__(self, binary: Path, folder: Path) -> None:
        self.binary = binary
        self.folder = folder
        self.process: subprocess.Popen[bytes] | None = None
        self.connection: HTTPConnection | None = None

    def write(self, file: File) -> None:
        (self.folder / "sojourn.toml").write_text(PREAMBLE + fill_in_upstream(str(file)))

    def start(self) -> None:
        """Starts or restarts the node. It logs `ready` after it has submitted its file."""
        self.stop()
        log = self.folder / "log"
        with log.open("wb") as output:
            self.process = subprocess.Popen(
                [self.binary, "serve"], cwd=self.folder, env={}, stdin=subprocess.DEVNULL, stdout=output, stderr=output
            )
        deadline = time.monotonic() + TIMEOUT_SECS
        while self.process.poll() is None:
            for line in log.read_text().split("\n")[:-1]:
                if '"message":"ready"' in line:
                    self.connection = HTTPConnection(json.loads(line)["address"], timeout=TIMEOUT_SECS)
                    return
            if time.monotonic() > deadline:
                raise TimeoutError(f"{self.binary} is not ready: {log.read_text()}")
            time.sleep(0.02)
        raise Refused(f"the node does not start: {log.read_text()}")

    def stop(self) -> None:
        if self.connection:
            self.connection.close()
        if self.process:
            self.process.terminate()
            try:
                self.process.wait(TIMEOUT_SECS)
            finally:
                self.process.kill()
        self.process = self.connection = None

    def execute(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Runs a command, which can read `SECRET` as a password or a client secret."""
        return subprocess.run(
            [self.binary, *map(fill_in_upstream, arguments), "--config", "sojourn.toml"],
            cwd=self.folder,
            env={},
            input=SECRET,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_SECS,
            check=False,
        )

    def run(self, *arguments: str) -> str:
        """Returns the output of a command, or raises `Refused`."""
        done = self.execute(*arguments)
        if done.returncode != 0:
            raise Refused(f"`sojourn {' '.join(arguments)}` fails: {done.stderr}")
        return done.stdout.strip()

    def accepts(self, *arguments: str) -> bool:
        try:
            self.run(*arguments)
        except Refused:
            return False
        return True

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
