"""A browser for one app. It sends its cookies to every instance, as it would behind a load balancer."""

import socket
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from http.client import HTTPConnection
from http.cookies import SimpleCookie

from nodes import TIMEOUT_SECS


class Failed(Exception):
    """A promise was not kept."""


def expect(actual: object, expected: object, what: str) -> None:
    if actual != expected:
        raise Failed(f"{what}: {actual!r} instead of {expected!r}")


@dataclass
class Response:
    status: int
    text: str
    location: str | None


@dataclass
class Browser:
    cookies: dict[str, str] = field(default_factory=dict)

    def copy(self) -> "Browser":
        return Browser(dict(self.cookies))

    def request(self, port: int, method: str, path: str, form: str = "") -> Response:
        headers = {"Cookie": "; ".join(f"{name}={value}" for name, value in self.cookies.items())}
        if form:
            headers["Content-Type"] = "application/x-www-form-urlencoded"
        with closing(HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_SECS)) as connection:
            connection.request(method, path, form or None, headers)
            response = connection.getresponse()
            for header in response.headers.get_all("Set-Cookie", []):
                self._store_cookie(header)
            return Response(response.status, response.read().decode(), response.getheader("Location"))

    def _store_cookie(self, header: str) -> None:
        for name, cookie in SimpleCookie(header).items():
            if cookie["max-age"] == "0":
                self.cookies.pop(name, None)
            else:
                self.cookies[name] = cookie.coded_value

    def sign_in(self, port: int, user: str) -> None:
        """Opens the form and sends it. Only `user` tells whether that has worked."""
        self.send_form(port, self.visit(port, "/sign-in"), user)

    def send_form(self, port: int, hidden_fields: str, user: str) -> None:
        response = self.request(port, "POST", "/sign-in", f"user={user}&password=any&{hidden_fields}")
        if response.status >= 400:
            raise Failed(f"the sign-in form is refused with the status {response.status}")

    def visit(self, port: int, path: str) -> str:
        response = self.request(port, "GET", path)
        if response.status >= 400:
            raise Failed(f"{path} has the status {response.status}: {response.text[:200]}")
        return response.text

    def user(self, port: int) -> str | None:
        response = self.request(port, "GET", "/user")
        expect(response.status, 200, "the status of /user")
        return response.text or None

    def fail_form(self, port: int, user: str) -> None:
        """Leaves input and a URL about this user in the session."""
        self.visit(port, f"/failed-form?user_id={user}&userId={user}&user={user}")

    @contextmanager
    def slow_request(self, port: int) -> Iterator[None]:
        """The app reads the session before the block, and saves it afterwards."""
        with ThreadPoolExecutor(1) as thread, socket.create_server(("127.0.0.1", 0)) as gate:
            gate.settimeout(TIMEOUT_SECS)
            response = thread.submit(self.request, port, "GET", f"/slow?gate={gate.getsockname()[1]}")
            connection, _address = gate.accept()
            with connection:
                yield
            status = response.result().status
        # Django answers 400 when it notices that the session is gone
        if status not in (200, 400):
            raise Failed(f"the slow request has the status {status}")
