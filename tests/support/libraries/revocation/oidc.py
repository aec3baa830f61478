"""Starts the apps that sign Sojourn's users in with OIDC.

An app listens on `PORT`, keeps its sessions at `REDIS_URL`, and reads `ISSUER`, `CLIENT_ID` and `CLIENT_SECRET`.

    GET /login                    redirects to Sojourn, which redirects to /callback
    GET /session                  `USER,0,0`, where the user is the `sub`, or nothing
    GET /failed-form?user_id=ID   saves the input in the session
"""

from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urljoin, urlsplit

from apps.browser import Browser, expect
from apps.launcher import Launcher
from apps.library import HERE as APPS
from nodes import free_ports

from revocation.installation import Installation

# by the name of their folder, and of the app in Sojourn
OIDC_PROGRAMS = {
    "passport-openidconnect": "app.mjs",
    "express-openid-connect": "app.mjs",
    "authlib": "authlib_app.py",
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
            cookies = browser if parts.port == self.port else self.installation.accounts.browsers[user]
            response = cookies.request(parts.port, "GET", f"{parts.path or '/'}?{parts.query}")
            if not response.location:
                break
            url = urljoin(url, response.location)
        expect(
            browser.session(self.port).user, user, f"{self.name}: the user after a sign-in that ends at {parts.path}"
        )


def start_oidc_app(
    installation: Installation, launcher: Launcher, name: str, *flags: str, store: str = "", program: Path | None = None
) -> OidcApp:
    """Its sessions are in its namespace, unless `store` is the URL of another server."""
    [port] = free_ports(1)
    urls = installation.add_app(name, "--callback", f"http://127.0.0.1:{port}/callback", *flags)
    launcher.serve(
        program or APPS / name / OIDC_PROGRAMS[name],
        PORT=str(port),
        # one app at each node
        REDIS_URL=store or urls[list(OIDC_PROGRAMS).index(name)],
        ISSUER=f"http://127.0.0.1:{installation.web_port}",
        CLIENT_ID=name,
        CLIENT_SECRET=urlsplit(urls[0]).password or "",
    )
    return OidcApp(name, port, installation)
