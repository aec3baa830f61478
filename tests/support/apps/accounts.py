"""Sojourn's own users. They have the IDs of the apps' users, and no revocation in an app may sign them out."""

from urllib.parse import urlencode

from nodes import Node

from apps.browser import Browser, expect

PASSWORD = "a long password for this test"


def email_of(user: str) -> str:
    return f"user-{user}@example.com"


def _web_address(node: Node) -> tuple[str, int]:
    host, _, port = node.environment["SOJOURN_WEB_LISTEN"].partition(":")
    return host, int(port)


class Accounts:
    def __init__(self, node: Node, users: list[str]) -> None:
        """Creates these accounts, and signs them in."""
        rows = "".join(f"{user},{email_of(user)},{PASSWORD}\n" for user in users)
        (node.folder / "users.csv").write_text(f"id,email,password_hash\n{rows}")
        node.run("user", "import", "users.csv", "--hash-scheme", "plain")
        self.browsers = {user: Browser() for user in users}
        host, port = _web_address(node)
        for user, browser in self.browsers.items():
            form = urlencode({"email": email_of(user), "password": PASSWORD})
            expect(
                browser.request(port, "POST", "/login", form, host).status, 303, "the status of a sign-in to Sojourn"
            )

    def check(self, node: Node) -> None:
        host, port = _web_address(node)
        for user, browser in self.browsers.items():
            profile = browser.request(port, "GET", "/profile", host=host)
            expect(
                (profile.status, f'"id":"{user}"' in profile.text), (200, True), f"the profile of Sojourn's user {user}"
            )
