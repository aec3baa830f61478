"""Starts an instance of one of the apps in `apps/`.

An app listens on `PORT`, and keeps its sessions at `REDIS_URL`. Its keys begin with `KEY_PREFIX`, or with the library's
default if that is empty. `RECIPE` has the manual's code for the last of these pages:

    GET /sign-in                  the hidden fields of the form, URL-encoded; saves a CSRF token in the session
    POST /sign-in                 signs in the form's `user`, whose `password` is "any"
    GET /user                     the ID of the user, or nothing
    GET /sign-out?everywhere=1    signs out in the framework's usual way; with `everywhere`, it sends SOJOURN.REVOKE first
    GET /large                    adds 2 KiB of text to the session
    GET /slow?gate=PORT           changes the session, connects to this port, and saves when that connection is closed
    GET /failed-form?user_id=ID   saves the input and the URL in the session
    GET /cache?user=ID            caches a record with this `user_id`
    GET /cached?user=ID           the `user_id` of that record, or nothing
    POST /sign-out-others         revokes the user's other sessions; only in Express and Django

Other variables select variants of an app, for setups.py, differences.py and tests/support/values/sessions.
"""

import os
import subprocess
from contextlib import ExitStack
from dataclasses import dataclass
from enum import Enum
from pathlib import Path

from manual import code_block
from nodes import free_ports, is_listening, wait_until

APPS = Path(__file__).resolve().parent / "apps"
PAGE = "docs/integrate/app-sessions.md"


class Framework(Enum):
    """The value is the name of its app in Sojourn."""

    EXPRESS = "express"
    FASTIFY = "fastify"
    KOA = "koa"
    BETTER_AUTH = "better-auth"
    DJANGO = "django"
    FLASK = "flask"
    PHP = "php"
    LARAVEL = "laravel"
    SYMFONY = "symfony"
    RAILS = "rails"


PROGRAMS = {
    Framework.EXPRESS: "express.cjs",
    Framework.FASTIFY: "fastify.cjs",
    Framework.KOA: "koa.cjs",
    Framework.BETTER_AUTH: "better_auth.cjs",
    Framework.DJANGO: "django_app.py",
    Framework.FLASK: "flask_app.py",
    Framework.PHP: "index.php",
    Framework.LARAVEL: "laravel.php",
    Framework.SYMFONY: "symfony.php",
    Framework.RAILS: "rails.rb",
}
# a part of the manual's code for "sign out my other devices"
RECIPE_MARKERS = {Framework.EXPRESS: "app.post('/sign-out-others'", Framework.DJANGO: "def sign_out_others("}


@dataclass
class Launcher:
    """Its instances run in `folder`, and are killed when `at_end` closes."""

    installed: Path
    folder: Path
    at_end: ExitStack

    def start(self, framework: Framework, redis_url: str, **variables: str) -> int:
        """Returns the instance's port."""
        [port] = free_ports(1)
        marker = RECIPE_MARKERS.get(framework)
        variables = {"KEY_PREFIX": "", "RECIPE": code_block(PAGE, marker) if marker else "", **variables}
        self.start_program(APPS / PROGRAMS[framework], port, REDIS_URL=redis_url, **variables)
        return port

    def start_program(self, program: Path, port: int, **variables: str) -> None:
        environment = {**self.environment(), "PORT": str(port), **variables}
        command = self.interpreter(program)
        if program.suffix == ".php":
            command += ["-S", f"127.0.0.1:{port}"]
        self.run_server(program.stem, [*command, str(program)], port, environment)

    def start_redis(self) -> str:
        """Returns its URL."""
        [port] = free_ports(1)
        self.run_server("redis", ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", ""], port)
        return f"redis://127.0.0.1:{port}"

    def run_server(self, name: str, command: list[str], port: int, environment: dict[str, str] | None = None) -> None:
        """Waits until it listens on `port`."""
        log = self.folder / f"{name}-{port}.log"
        with log.open("wb") as output:
            process = subprocess.Popen(
                command, cwd=self.folder, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output
            )
        self.at_end.callback(process.wait)
        self.at_end.callback(process.kill)
        wait_until(f"{name} listens", lambda: is_listening(port) or process.poll() is not None)
        if process.poll() is not None:
            raise RuntimeError(f"{name} does not start: {log.read_text()}")

    def interpreter(self, program: Path) -> list[str]:
        return {
            ".cjs": ["node"],
            ".py": [str(self.installed / "python/bin/python"), "-B"],
            ".php": ["php", "-d", f"include_path={self.installed}/php-frameworks/usr/share/php"],
            ".rb": ["ruby"],
        }[program.suffix]

    def environment(self) -> dict[str, str]:
        """Lets the interpreters find the installed libraries."""
        ruby = self.installed / "ruby/usr"
        gems = [*ruby.glob("share/rubygems-integration/*"), *ruby.glob("lib/*/rubygems-integration/*")]
        libraries = [ruby / "lib/ruby/vendor_ruby", *ruby.glob("lib/*/ruby/vendor_ruby/*")]
        return {
            "PATH": os.environ["PATH"],
            "NODE_PATH": str(self.installed / "node/node_modules"),
            # the empty entry at the end stands for the system's gems
            "GEM_PATH": "".join(f"{folder}:" for folder in gems),
            "RUBYLIB": ":".join(map(str, libraries)),
        }
