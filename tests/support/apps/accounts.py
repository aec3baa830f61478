"""Sojourn's own users. They have the IDs of the apps' users, and no revocation in an app may sign them out."""

from urllib.parse import urlencode

from nodes import Node, wait_until

from apps.browser import Browser, Response, expect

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
            profile = _open_profile(browser, host, port)
            is_right = profile.status == 200 and f'"id":"{user}"' in profile.text
            expect(is_right, True, f"Sojourn's user {user} is signed in")


def _open_profile(browser: Browser, host: str, port: int) -> Response:
    """Waits out an election."""

    def try_once() -> list[Response]:
        response = browser.request(port, "GET", "/profile", host=host)
        return [] if response.status == 503 else [response]

    return wait_until("the node has a leader", try_once)[0]
