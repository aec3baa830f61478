"""A browser for one app. It sends its cookies to every instance, as it would behind a load balancer."""

import select
import socket
import time
from collections import defaultdict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from http.client import HTTPConnection, HTTPException
from urllib.parse import urlsplit

from nodes import TIMEOUT_SECS

# by port, in seconds; without the requests that wait at a gate
longest_waits: dict[int, float] = defaultdict(float)


class Failed(Exception):
    """A request has failed, or a promise was not kept."""


def expect(actual: object, expected: object, what: str) -> None:
    if actual != expected:
        raise Failed(f"{what}: {actual!r} instead of {expected!r}")


@dataclass
class Response:
    status: int
    text: str
    location: str | None


@dataclass(frozen=True)
class Session:
    """What the page `/session` shows."""

    user: str | None = None
    cart: int = 0
    note_length: int = 0


@dataclass
class Browser:
    cookies: dict[str, str] = field(default_factory=dict)

    def copy(self) -> "Browser":
        return Browser(dict(self.cookies))

    def request(self, port: int, method: str, path: str, form: str = "", host: str = "127.0.0.1") -> Response:
        headers = {
            "Cookie": "; ".join(f"{name}={value}" for name, value in self.cookies.items()),
            "Connection": "close",
        }
        if form:
            headers["Content-Type"] = "application/x-www-form-urlencoded"
        started = time.monotonic()
        try:
            with closing(HTTPConnection(host, port, timeout=TIMEOUT_SECS)) as connection:
                connection.request(method, path, form or None, headers)
                response = connection.getresponse()
                for header in response.headers.get_all("Set-Cookie", []):
                    self._store_cookie(header)
                return Response(response.status, response.read().decode(), response.getheader("Location"))
        except (OSError, HTTPException) as error:
            raise Failed(f"{path} gets no answer: {error!r}") from error
        finally:
            if not path.startswith("/slow"):
                longest_waits[port] = max(longest_waits[port], time.monotonic() - started)

    def _store_cookie(self, header: str) -> None:
        name, _, value = header.partition(";")[0].partition("=")
        if "max-age=0" in header.lower() or "1970 00:00:0" in header:
            self.cookies.pop(name, None)
        else:
            self.cookies[name] = value

    def visit(self, port: int, path: str, method: str = "GET", form: str = "") -> str:
        """Follows redirects on this machine, and returns the last page."""
        response = self.request(port, method, path, form)
        if response.status >= 400:
            raise Failed(f"{method} {path} has the status {response.status}: {response.text[:200]!r}")
        if not response.location:
            return response.text
        target = urlsplit(response.location)
        return self.visit(target.port or port, f"{target.path or '/'}?{target.query}")

    def sign_in(self, port: int, user: str) -> None:
        """Opens the form and sends it. Only `session` tells whether that has worked."""
        self.send_form(port, self.visit(port, "/sign-in"), user)

    def send_form(self, port: int, hidden_fields: str, user: str) -> None:
        self.visit(port, "/sign-in", "POST", f"user={user}&password=any&{hidden_fields}")

    def session(self, port: int) -> Session:
        text = self.visit(port, "/session")
        match text.split(","):
            case [user, cart, note_length] if (cart + note_length).isdigit():
                return Session(user or None, int(cart), int(note_length))
        raise Failed(f"/session shows {text[:200]!r}")

    def fail_form(self, port: int, user: str) -> None:
        """Leaves input and a URL about this user in the session."""
        self.visit(port, f"/failed-form?user_id={user}&userId={user}&user={user}")

    @contextmanager
    def slow_request(self, port: int) -> Iterator[None]:
        """The app reads the session before the block, and saves it afterwards."""
        with ThreadPoolExecutor(1) as thread, socket.create_server(("127.0.0.1", 0)) as gate:
            response = thread.submit(self.request, port, "GET", f"/slow?gate={gate.getsockname()[1]}")
            while not select.select([gate], [], [], 0.1)[0]:
                if response.done():
                    raise Failed(f"the slow request ends early, with the status {response.result().status}")
            with gate.accept()[0]:
                yield
            status = response.result().status
        # Django answers 400 when it notices that the session is gone
        if status not in (200, 400):
            raise Failed(f"the slow request has the status {status}")
