"""Visitors who fill their carts, and the clock that measures how long they wait."""

import threading
import time
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from http.client import HTTPConnection, HTTPException

from nodes import wait_until

REQUEST_TIMEOUT_SECS = 45
TICK_SECS = 0.05

Address = tuple[str, int]


class TickClock:
    """Does not advance while this process stands still, like `TickTimer` in the Rust tests."""

    def __init__(self) -> None:
        self.secs = 0.0
        threading.Thread(target=self._count, daemon=True).start()

    def _count(self) -> None:
        while True:
            time.sleep(TICK_SECS)
            self.secs += TICK_SECS


@dataclass
class Traffic:
    first_visitors: int
    arrival_secs: float
    # whether a new visitor signs in whenever all others are waiting
    can_grow: bool


# Requests keep arriving while others wait, as at a real site. Their writes restart a client's idle timeout.
GROWING_TRAFFIC = Traffic(first_visitors=5, arrival_secs=0.5, can_grow=True)


@dataclass
class Visitor:
    cookie: str = ""
    visits: int = 0
    was_signed_out: bool = False


@dataclass
class Request:
    visitor: Visitor
    address: Address
    is_open: bool = True
    # for the report
    wall_secs: float = 0
    # for the assertion
    tick_secs: float = 0
    # the answer had status 200
    was_served: bool = False
    # the session still exists, but lacks a visit that the app had confirmed
    found_lost_save: bool = False


class Visitors:
    """The visitors of one app. They take turns."""

    def __init__(self, addresses: list[Address], clock: TickClock, traffic: Traffic = GROWING_TRAFFIC) -> None:
        self.requests: list[Request] = []
        self.failures: list[str] = []
        self._addresses = addresses
        self._avoided_host: str | None = None
        self._clock = clock
        self._traffic = traffic
        self._idle = deque(Visitor() for _ in range(traffic.first_visitors))
        self._lock = threading.Lock()
        self._has_stopped = threading.Event()
        threading.Thread(target=self._arrive, daemon=True).start()

    def stop(self) -> None:
        self._has_stopped.set()

    def avoid(self, host: str | None) -> None:
        """Sends new requests to the other instances of the app, as a load balancer would."""
        with self._lock:
            self._avoided_host = host

    def open_requests(self) -> list[Request]:
        return [request for request in self.requests if request.is_open]

    def have_all_returned(self, first_request: int) -> bool:
        """Whether each visitor has had an answer to a request with this index or a later one."""
        earlier = {id(request.visitor) for request in self.requests[:first_request]}
        later = {id(request.visitor) for request in self.requests[first_request:] if not request.is_open}
        return len(later) >= self._traffic.first_visitors and earlier <= later

    def count_signed_out(self) -> int:
        return len({id(request.visitor) for request in self.requests if request.visitor.was_signed_out})

    def _arrive(self) -> None:
        while not self._has_stopped.wait(self._traffic.arrival_secs):
            if not self._idle and not self._traffic.can_grow:
                continue
            with self._lock:
                addresses = [(host, port) for host, port in self._addresses if host != self._avoided_host]
                visitor = self._idle.popleft() if self._idle else Visitor()
                request = Request(visitor, addresses[len(self.requests) % len(addresses)])
                self.requests.append(request)
            threading.Thread(target=self._measure, args=[request], daemon=True).start()

    def _measure(self, request: Request) -> None:
        wall_start, tick_start = time.monotonic(), self._clock.secs
        try:
            self._send(request)
        except (OSError, HTTPException) as error:
            self.failures.append(f"no answer: {error}")
        request.wall_secs = time.monotonic() - wall_start
        request.tick_secs = self._clock.secs - tick_start
        request.is_open = False
        self._idle.append(request.visitor)

    def _send(self, request: Request) -> None:
        visitor = request.visitor
        connection = HTTPConnection(*request.address, timeout=REQUEST_TIMEOUT_SECS)
        connection.request("GET", "/cart", headers={"Cookie": visitor.cookie, "Connection": "close"})
        response = connection.getresponse()
        text = response.read().decode()
        # an error page can replace or delete the cookie, too
        visitor.cookie = response.getheader("Set-Cookie", visitor.cookie).partition(";")[0]
        if response.status != 200:
            self.failures.append(f"status {response.status}: {text[:100]}")
            return
        request.was_served = True
        request.found_lost_save = 1 < int(text) <= visitor.visits
        if int(text) != visitor.visits + 1:
            self.failures.append(f"signed out or lost a save: visit {text} after {visitor.visits}")
        # the app has started a new session; after one visit, a lost save looks the same
        if int(text) == 1 and visitor.visits > 0:
            visitor.was_signed_out = True
        visitor.visits = int(text)


class Crowd:
    """The visitors of several apps on this machine."""

    def __init__(self, ports: dict[str, int], traffic: Traffic) -> None:
        clock = TickClock()
        self.by_app = {name: Visitors([("127.0.0.1", port)], clock, traffic) for name, port in ports.items()}

    def count_requests(self) -> dict[str, int]:
        return {name: len(visitors.requests) for name, visitors in self.by_app.items()}

    def wait_for_all(self) -> None:
        """Waits until each visitor has had another answer."""
        for name, first in self.count_requests().items():
            wait_until(f"the visitors of {name} have returned", partial(self.by_app[name].have_all_returned, first))

    def stop(self) -> None:
        for visitors in self.by_app.values():
            visitors.stop()
        wait_until("all requests have ended", lambda: not any(each.open_requests() for each in self.by_app.values()))


@contextmanager
def signed_in_crowd(ports: dict[str, int], traffic: Traffic) -> Iterator[Crowd]:
    crowd = Crowd(ports, traffic)
    try:
        crowd.wait_for_all()
        yield crowd
    finally:
        crowd.stop()
