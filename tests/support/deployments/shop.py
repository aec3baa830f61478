"""The example cluster/examples/shop on a host of its own, and the clients that the scenarios use."""

from __future__ import annotations

import http.client
import shutil
import socket
import subprocess
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from urllib.parse import urlsplit

from network import ROOT, Host
from nodes import wait_until
from report import expect_equal

EXAMPLE = ROOT / "cluster/examples/shop/app.mjs"
PORT = 4000
# generous, because the hosts share a few cores
RECOVERY_SECS_MAX = 15
CLICK_INTERVAL_SECS = 0.05


def start_example(host: Host) -> subprocess.Popen[bytes]:
    """Starts a copy in the host's home directory, where it finds its libraries."""
    shutil.copy(EXAMPLE, host.folder / "shop.mjs")
    return host.start("node", "shop.mjs")


def basket_with(items: int) -> str:
    return f"items in the basket: {items}"


def accepts_connections(address: str, port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((address, port)) == 0


def ask_redis(address: str, port: int, *commands: str) -> str:
    """Sends inline commands, and returns the first error, or else the last reply. Each reply must be one line."""
    with socket.create_connection((address, port), RECOVERY_SECS_MAX) as connection, connection.makefile() as replies:
        connection.sendall("".join(f"{command}\r\n" for command in commands).encode())
        lines = [replies.readline().strip() for _ in commands]
    return next((line for line in lines if line.startswith("-")), lines[-1])


def ask_redis_on(host: Host, address: str, command: str) -> str:
    """Like `ask_redis`, but from this host, for an `address` such as 127.0.0.1:3003."""
    script = r'exec 3<> "/dev/tcp/$1/$2"; printf "%s\r\n" "$3" >&3; head -n 1 <&3'
    return host.run("bash", "-ec", script, "bash", *address.split(":"), command)


def ask_as_app(address: str, url: str, command: str) -> str:
    """Asks the node at `address`, with the port and the credentials of an app's URL."""
    parts = urlsplit(url)
    assert parts.port
    return ask_redis(address, parts.port, f"AUTH {parts.username} {parts.password}", command)


class Shop:
    """The app with one customer."""

    def __init__(self, host: Host, redis_url: str) -> None:
        self.host = host
        self.items = 0
        self.has_failed = False
        self.longest_wait_secs = 0.0
        self._headers: dict[str, str] = {}
        host.environment.update(REDIS_URL=redis_url, SESSION_SECRET="a secret for this test", HOST="0.0.0.0")
        self._process = start_example(host)
        wait_until("the app listens", lambda: accepts_connections(host.address, PORT))

    def stop(self) -> None:
        self._process.kill()
        self._process.wait()

    def add_item(self) -> None:
        """Fails unless the basket still has all earlier items."""
        began = time.monotonic()
        connection = http.client.HTTPConnection(self.host.address, PORT, timeout=RECOVERY_SECS_MAX)
        connection.request("POST", "/", headers=self._headers)
        response = connection.getresponse()
        expect_equal(response.read().decode().strip(), basket_with(self.items + 1))
        connection.close()
        self.items += 1
        self.longest_wait_secs = max(self.longest_wait_secs, time.monotonic() - began)
        if cookie := response.getheader("Set-Cookie"):
            self._headers["Cookie"] = cookie.partition(";")[0]

    @contextmanager
    def in_use(self) -> Iterator[None]:
        """The customer adds items during the block. It fails if one of these requests does."""
        is_over = threading.Event()

        def click() -> None:
            try:
                while not is_over.wait(CLICK_INTERVAL_SECS):
                    self.add_item()
            except Exception:
                self.has_failed = True
                raise

        with ThreadPoolExecutor() as pool:
            clicks = pool.submit(click)
            try:
                yield
            finally:
                is_over.set()
            clicks.result()
