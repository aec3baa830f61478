"""An app with two instances on two nodes, and its users. Revocations go through the third node."""

import json
from dataclasses import dataclass, field
from itertools import cycle

from apps.resp import ErrorReply, Reply, call
from nodes import Node, wait_until

from revocation.browser import Browser, expect
from revocation.setups import Setup

BROWSERS_PER_USER = 3


@dataclass
class Shop:
    setup: Setup
    ports: list[int]
    node: Node
    # the app's URL at that node
    redis_url: str
    browsers: dict[str, list[Browser]] = field(default_factory=dict)

    @property
    def name(self) -> str:
        return self.setup.name

    def add_users(self, users: list[str]) -> None:
        """Signs them in, and caches a record of each. The first session of each is large."""
        print(f"{self.name}: users sign in", flush=True)
        for user in users:
            Browser().visit(self.ports[0], f"/cache?user={user}")
            self.browsers[user] = [Browser() for _ in range(BROWSERS_PER_USER)]
            for browser, port in zip(self.browsers[user], cycle(self.ports)):
                browser.sign_in(port, user)
            self.browsers[user][0].visit(self.ports[0], "/large")

    def expect_user(self, browser: Browser, user: str | None, when: str) -> None:
        """Asks each instance with the same cookies, and leaves those of `browser` unchanged."""
        for port in self.ports:
            expect(browser.copy().user(port), user, f"{self.name}: the user {when}")

    def expect_users_signed_in(self, when: str) -> None:
        for user, browsers in self.browsers.items():
            for browser, port in zip(browsers, cycle(reversed(self.ports))):
                expect(browser.user(port), user, f"{self.name}: the user {when}")

    def expect_cached_record(self, user: str, when: str) -> None:
        cached = Browser().visit(self.ports[-1], f"/cached?user={user}")
        expect(cached, user, f"{self.name}: the `user_id` of the cached record {when}")

    def expect_sessions(self, user: str, count: int, when: str) -> None:
        keys = call(self.redis_url, "SOJOURN.SESSIONS", user)
        assert isinstance(keys, list)
        expect(len(keys), count, f"{self.name}: the number of keys from SOJOURN.SESSIONS {when}")
        rows = json.loads(self.node.run("session", "list", "--app", self.name, "--user", user, "--json"))
        listed = [(row["app"], row["user"]) for row in rows]
        expect(listed, [(self.name, user)] * count, f"{self.name}: the rows of `session list` {when}")

    def wait_until_indexed(self) -> None:
        wait_until(f"the sessions of {self.name} are indexed", lambda: self._try_listing() is not None)

    def _try_listing(self) -> Reply:
        try:
            return call(self.redis_url, "SOJOURN.SESSIONS", "nobody")
        except ErrorReply as error:
            if str(error).startswith("TRYAGAIN"):
                return None
            raise
