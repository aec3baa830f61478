"""Gitea, behind nginx and as an app of OpenID Connect. Each person must get an account under their user name."""

import re
import shutil

import settings
from browser import Browser
from checks import expect, expect_equal, expect_page
from node import PEOPLE, Node
from proxies import start_nginx

VERSION = "1.25.5"
BEHIND_NGINX = "Gitea behind nginx"
BY_OPENID = "Gitea with OIDC"

# Gitea joins these sections with those of the same name in the manual's settings
SELF_CONTAINED = """
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
"""


def check_behind_nginx_and_by_openid(stage, checks):
    commands = stage.installer.from_conda_forge("gitea", VERSION)
    # Gitea runs as another user, who may have no access to the project's folder
    binary = shutil.copy(commands / "gitea", stage.home("gitea-binary").folder)
    nginx_port = stage.free_port()
    node = Node(stage, [nginx_port], settings.block(BEHIND_NGINX, "toml"))
    _check_behind_nginx(stage, checks, node, Gitea(stage, "gitea-behind-nginx", binary, commands), nginx_port)
    _check_by_openid(checks, node, Gitea(stage, "gitea-by-openid", binary, commands))


def _check_behind_nginx(stage, checks, node, gitea, nginx_port):
    url = f"http://localhost:{nginx_port}"
    replacements = {"https://app.example.com": url, "9000": gitea.port}
    gitea.configure(settings.substitute(settings.block(BEHIND_NGINX, "ini"), replacements))
    gitea.start()
    start_nginx(stage, node, nginx_port, gitea.port)

    for person in PEOPLE:
        with checks.that(f"{BEHIND_NGINX}: {person.email} enters as {person.username}"):
            page = node.sign_in(Browser(), f"{url}/user/settings", person)
            expect_page(page, f"{url}/user/settings")
            expect_equal(_signed_in_as(page), person.username)
    _check_accounts(checks, BEHIND_NGINX, gitea)


def _check_by_openid(checks, node, gitea):
    url = f"http://localhost:{gitea.port}"
    own_url = {"https://app.example.com": url}
    secret = node.add_app(settings.arguments(BY_OPENID, "sojourn", own_url))
    gitea.configure(settings.substitute(settings.block(BY_OPENID, "ini"), own_url))
    gitea.run("migrate")
    gitea.run(*settings.arguments(BY_OPENID, "gitea", {"https://id.example.com": node.url, "SECRET": secret}))
    gitea.start()

    for person in PEOPLE:
        with checks.that(f"{BY_OPENID}: {person.email} enters as {person.username}"):
            browser = Browser()
            button = browser.open(f"{url}/user/login").link_to("/user/oauth2/sojourn")
            page = node.sign_in(browser, button, person)
            expect_page(page, f"{url}/")
            expect_equal(_signed_in_as(page), person.username)
    _check_accounts(checks, BY_OPENID, gitea)


def _check_accounts(checks, way, gitea):
    with checks.that(f"{way}: it has created one account for each, with the right address"):
        expect_equal(gitea.addresses_by_username(), {person.username: person.email for person in PEOPLE})


def _signed_in_as(page):
    found = re.search(r"Signed in as (\S+)", page.words())
    expect(found, f"no one is signed in: {page}")
    return found[1]


class Gitea:
    def __init__(self, stage, name, binary, commands):
        self.port = stage.free_port()
        self._binary = binary
        self._home = stage.home(name, refuses_root=True)
        self._home.add_to_path(commands)
        self._home.environment["GITEA_WORK_DIR"] = str(self._home.folder)
        self._home.environment["USER"] = self._home.folder.owner()

    def configure(self, text):
        self._home.write("app.ini", SELF_CONTAINED.format(port=self.port) + text)

    def run(self, *arguments):
        return self._home.run(*self._command(*arguments))

    def start(self):
        health = f"http://localhost:{self.port}/api/healthz"
        self._home.start(*self._command("web"), until=lambda: Browser().send(health).status == 200)

    def addresses_by_username(self):
        return dict(re.findall(r"(?m)^\d+\s+(\S+)\s+(\S+@\S+)", self.run("admin", "user", "list")))

    def _command(self, *arguments):
        return [self._binary, *arguments, "--config", self._home.folder / "app.ini"]
