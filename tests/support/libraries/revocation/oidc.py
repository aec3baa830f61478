"""Starts the apps that sign Sojourn's users in with OIDC.

An app listens on `PORT`, keeps its sessions at `REDIS_URL`, and reads `ISSUER`, `CLIENT_ID` and `CLIENT_SECRET`.

    GET /login                    redirects to Sojourn, which redirects to /callback
    GET /user                     the `sub` of the user, or nothing
    GET /failed-form?user_id=ID   saves the input in the session
"""

from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urljoin, urlsplit

from nodes import free_ports

from revocation.browser import Browser, expect
from revocation.installation import Installation
from revocation.instances import APPS, Launcher

# by the name of the app in Sojourn
OIDC_PROGRAMS = {
    "passport-openidconnect": "oidc_passport.cjs",
    "express-openid-connect": "oidc_express.cjs",
    "authlib": "oidc_authlib.py",
}


@dataclass
class OidcApp:
    name: str
    port: int
    installation: Installation

    def sign_in(self, browser: Browser, user: str) -> None:
        """Follows the redirects through Sojourn, where the user is signed in already."""
        url = f"http://127.0.0.1:{self.port}/login"
        while True:
            parts = urlsplit(url)
            assert parts.port in (self.port, self.installation.web_port), f"{self.name} redirects to {url}"
            cookies = browser if parts.port == self.port else self.installation.browsers[user]
            response = cookies.request(parts.port, "GET", f"{parts.path or '/'}?{parts.query}")
            if not response.location:
                break
            url = urljoin(url, response.location)
        expect(browser.user(self.port), user, f"{self.name}: the user after a sign-in that ends at {parts.path}")


def start_oidc_app(
    installation: Installation, launcher: Launcher, name: str, *flags: str, store: str = "", program: Path | None = None
) -> OidcApp:
    """Its sessions are in its namespace, unless `store` is the URL of another server."""
    [port] = free_ports(1)
    urls = installation.add_app(name, "--callback", f"http://127.0.0.1:{port}/callback", *flags)
    launcher.start_program(
        program or APPS / OIDC_PROGRAMS[name],
        port,
        # one app at each node
        REDIS_URL=store or urls[list(OIDC_PROGRAMS).index(name)],
        ISSUER=f"http://127.0.0.1:{installation.web_port}",
        CLIENT_ID=name,
        CLIENT_SECRET=urlsplit(urls[0]).password or "",
    )
    return OidcApp(name, port, installation)
