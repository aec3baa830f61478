"""Three nodes on which Sojourn's own users are signed in."""

import json
from contextlib import ExitStack
from pathlib import Path
from urllib.parse import urlencode

from nodes import free_ports, new_member, start_cluster, wait_until

from revocation.browser import Browser, expect

PASSWORD = "a long password for this test"
LISTENERS = ("web", "cluster", "redis")


def email_of(user: str) -> str:
    return f"user-{user}@example.com"


class Installation:
    def __init__(self, binary: Path, folder: Path, at_end: ExitStack) -> None:
        free = iter(free_ports(3 * len(LISTENERS)))
        ports = [{listener: next(free) for listener in LISTENERS} for _ in range(3)]
        self.web_port = ports[0]["web"]
        settings = {"SOJOURN_PUBLIC_URL": f"http://127.0.0.1:{self.web_port}"}
        self.nodes = [
            new_member(binary, folder / f"node-{number}", "127.0.0.1", own, settings)
            for number, own in enumerate(ports, start=1)
        ]
        self.browsers: dict[str, Browser] = {}
        start_cluster(self.nodes, at_end)

    def add_app(self, name: str, *flags: str) -> list[str]:
        """Returns its URL at each node. Without `--prefix`, the app gets a namespace."""
        namespace = [] if "--prefix" in flags else ["--redis"]
        added = json.loads(self.nodes[0].run("app", "add", name, "--yes", "--json", *namespace, *flags))
        password = added.get("password") or added["client_secret"]
        return [f"redis://{name}:{password}@{node.address('REDIS')}" for node in self.nodes]

    def sign_in_users(self, user_ids: list[str]) -> None:
        """Creates accounts with these IDs."""
        first = self.nodes[0]
        rows = "".join(f"{user},{email_of(user)},{PASSWORD}\n" for user in user_ids)
        (first.folder / "users.csv").write_text(f"id,email,password_hash\n{rows}")
        first.run("user", "import", "users.csv", "--hash-scheme", "plain")
        for user in user_ids:
            self.browsers[user] = Browser()
            form = urlencode({"email": email_of(user), "password": PASSWORD})
            response = self.browsers[user].request(self.web_port, "POST", "/login", form)
            expect(response.status, 303, "the status of a sign-in to Sojourn")

    def expect_users_signed_in(self) -> None:
        for user, browser in self.browsers.items():
            profile = browser.request(self.web_port, "GET", "/profile")
            expect(profile.status, 200, f"the status of /profile for Sojourn's user {user}")
            expect(f'"id":"{user}"' in profile.text, True, f"Sojourn's user has the ID {user}")

    def upgrade(self, binary: Path) -> None:
        """A rolling upgrade, which `cluster upgrade` completes."""
        for node in self.nodes:
            node.stop()
            node.binary = binary
            node.start()
        wait_until("`cluster upgrade` succeeds", lambda: self.nodes[0].accepts("cluster", "upgrade"))
