"""Saves what an app has written to a redis-server."""

import subprocess
from fnmatch import fnmatchcase
from pathlib import Path

from apps.browser import Browser, expect
from apps.launcher import Launcher
from apps.resp import call

USER = "17"
# only saved input names this user
OTHER_USER = "99"


class Recorder:
    def __init__(self, launcher: Launcher, binary: Path, output: Path) -> None:
        self.binary = binary
        self.launcher = launcher
        self.url = f"redis://127.0.0.1:{launcher.start_redis().port}"
        self._output = output

    def clear(self) -> None:
        call(self.url, "FLUSHALL")

    def keys(self, pattern: str = "*") -> list[str]:
        keys = call(self.url, "KEYS", "*")
        assert isinstance(keys, list)
        return [str(key) for key in keys if fnmatchcase(str(key), pattern)]

    def save(self, name: str, pattern: str = "*") -> str:
        """Saves the only key that matches, and returns it. Of a list, it saves the first element."""
        keys = self.keys(pattern)
        expect(len(keys), 1, f"{name}: the number of keys in {keys}")
        [key] = keys
        read = {"string": ["GET", key], "list": ["LINDEX", key, "0"]}[str(call(self.url, "TYPE", key))]
        value = call(self.url, *read, encoding="latin-1")
        assert isinstance(value, str)
        (self._output / name).parent.mkdir(parents=True, exist_ok=True)
        (self._output / f"{name}.key").write_text(key)
        (self._output / f"{name}.value").write_bytes(value.encode("latin-1"))
        print(f"{name}: {len(value)} bytes, TTL {call(self.url, 'TTL', key)}", flush=True)
        return key

    def save_visits(self, port: int, folder: str, variant: str = "", has_visitor: bool = True) -> None:
        """Saves the sessions of a visitor and of a user, also after a failed form."""
        suffix = f"-{variant}" if variant else ""
        self.clear()
        browser = Browser()
        hidden_fields = browser.visit(port, "/sign-in")
        [first_key] = self.keys()
        if has_visitor:
            self.save(f"{folder}/visitor{suffix}")
        browser.send_form(port, hidden_fields, USER)
        keeps_id = self.keys() == [first_key]
        if not keeps_id:
            # aiohttp-session leaves the old key behind
            call(self.url, "DEL", first_key)
        self.save(f"{folder}/signed-in{suffix}")
        expect(browser.session(port).user, USER, "the user after the sign-in")
        browser.fail_form(port, OTHER_USER)
        user_key = self.save(f"{folder}/signed-in{suffix}-with-form-input")

        self.clear()
        browser.fail_form(port, OTHER_USER)
        print(f"{folder}{suffix}: keeps the ID at sign-in: {keeps_id}; reuses an unknown ID: {user_key in self.keys()}")
        if has_visitor:
            self.save(f"{folder}/visitor{suffix}-with-form-input")

    def run(self, program: Path, *arguments: str, **variables: str) -> None:
        """Runs a program that writes to the emptied server."""
        self.clear()
        command = [*self.launcher.interpreter(program), str(program), *arguments]
        subprocess.run(command, env={**self.launcher.environment(), "REDIS_URL": self.url, **variables}, check=True)
