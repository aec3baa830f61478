"""MediaWiki with SQLite, on PHP's built-in server. Its sessions and its cache use phpredis."""

# tests/programs runs on Python 3.9
from __future__ import annotations

from typing import Any
from urllib.parse import urlencode, urlsplit

from browser import Browser
from checks import expect, expect_equal, expect_page
from node import PASSWORD, Person
from nodes import Node, is_listening
from stage import Stage

from move import php
from move.app import USERS

# MediaWiki takes no URL. It sends the password without a username.
SETTINGS = """
$wgObjectCaches['redis'] = [
    'class' => 'RedisBagOStuff',
    'servers' => [ '{address}' ],
    'password' => {password},
];
$wgMainCacheType = 'redis';
$wgSessionCacheType = 'redis';
"""


class MediaWikiApp:
    name = "mediawiki"

    def __init__(self, stage: Stage, node: Node) -> None:
        # its sessions are in its cache, and Sojourn does not recognise them
        self.redis_url = node.run("app", "add", self.name, "--redis", "--cache-db", "0", "--yes")
        root = stage.installer.unpack_debian(self.name, ["mediawiki", "mediawiki-classes"])
        self._code = root / "usr/share/mediawiki"
        self._home = stage.home(self.name)
        self._port = stage.free_port()
        self._url = f"http://localhost:{self._port}"
        self._php = php.install(stage, self._home)
        self._installed_settings = self._create_wiki()

    def start(self, redis_url: str) -> None:
        redis = urlsplit(redis_url)
        password = f"'{redis.password}'" if redis.password else "null"
        own_settings = SETTINGS.format(address=f"{redis.hostname}:{redis.port}", password=password)
        self._home.write("LocalSettings.php", self._installed_settings + own_settings)
        server = ["-S", f"127.0.0.1:{self._port}", "-t", self._code]
        self._home.start(*self._php, *server, until=lambda: is_listening(self._port))

    def stop(self) -> None:
        self._home.stop()

    def sign_in(self, browser: Browser, person: Person) -> None:
        token = self._call(browser, action="query", meta="tokens", type="login")["query"]["tokens"]["logintoken"]
        form = {"username": person.username, "password": PASSWORD, "logintoken": token, "loginreturnurl": self._url}
        expect_equal(self._call(browser, action="clientlogin", **form)["clientlogin"]["status"], "PASS")

    def sign_out(self, browser: Browser) -> None:
        token = self._call(browser, action="query", meta="tokens")["query"]["tokens"]["csrftoken"]
        self._call(browser, action="logout", token=token)

    def signed_in_username(self, browser: Browser) -> str | None:
        user = self._call(browser, action="query", meta="userinfo")["query"]["userinfo"]
        return None if "anon" in user else user["name"].lower()

    def _call(self, browser: Browser, **parameters: str) -> Any:
        url = f"{self._url}/api.php"
        headers = {"Content-Type": "application/x-www-form-urlencoded"}
        page = browser.send(url, headers, urlencode({**parameters, "format": "json"}))
        expect_page(page, url)
        expect("error" not in page.json(), f"the API refuses {parameters['action']}: {page}")
        return page.json()

    def _create_wiki(self) -> str:
        """Creates the database and the accounts. Returns the settings that the installer has written."""
        folder = self._home.folder
        file = folder / "LocalSettings.php"
        self._home.environment.update(MW_CONFIG_FILE=str(file), TMPDIR=str(folder))
        options = ["--dbtype=sqlite", f"--dbpath={folder}", f"--confpath={folder}", f"--server={self._url}"]
        self._maintain("install.php", *options, "--scriptpath=", f"--pass={PASSWORD}", "Brewery", "Admin")
        for person in USERS:
            self._maintain("createAndPromote.php", person.username, PASSWORD)
        return file.read_text(encoding="utf-8")

    def _maintain(self, script: str, *arguments: str) -> None:
        self._home.run(*self._php, self._code / "maintenance" / script, *arguments)
