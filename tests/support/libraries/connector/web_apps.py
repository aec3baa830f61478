"""Starts six apps that have only their URL and the session settings of the manual. Each counts a session's visits."""

import os
import subprocess
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from manual import code_block, replace
from nodes import Refused, free_ports, is_listening, wait_until

PROGRAMS = Path(__file__).resolve().parent / "programs"
LIBRARIES = PROGRAMS.parents[1]
PAGE = "docs/integrate/redis-sessions.md"

FPM_SETTINGS = """[global]
error_log = {folder}/fpm.log
[shop]
listen = {folder}/fpm.sock
pm = static
pm.max_children = 10
clear_env = no
"""
CADDYFILE = """{{
    admin off
}}
http://:{port} {{
    bind 127.0.0.1
    root * {root}
    php_fastcgi unix/{folder}/fpm.sock
}}
"""


@dataclass
class Installation:
    """Where the libraries are."""

    node_modules: Path
    ioredis_package: str
    python: Path
    # without it, PHP runs its built-in server
    php_fpm: Path | None

    @staticmethod
    def of_tests_libraries(folder: Path) -> "Installation":
        [php_fpm] = folder.glob("fpm/usr/sbin/php-fpm*")
        return Installation(folder / "node/node_modules", "ioredis", folder / "python/bin/python", php_fpm)

    @staticmethod
    def of_ci_run(folder: Path) -> "Installation":
        return Installation(folder / "node_modules", "ioredis6", folder / "venv/bin/python", None)


def url_recipes(installation: Installation) -> dict[str, str]:
    """The code that gives each library its REDIS_URL. PHP has its settings in index.php."""
    express = code_block(PAGE, "RedisStore")
    for_ioredis = {
        "'connect-redis'": "'connect-redis8'",
        "{ createClient } = require('redis')": f"Redis = require('{installation.ioredis_package}')",
        "createClient({ url: process.env.REDIS_URL })": "new Redis(process.env.REDIS_URL)",
        "client.connect();": "",
    }
    return {
        "node-redis": express,
        "ioredis": replace(express, for_ioredis),
        "django": code_block(PAGE, "SESSION_ENGINE"),
        "flask": 'import os, redis\nSESSION_REDIS = redis.from_url(os.environ["REDIS_URL"])',
        "rack": "{ redis_server: ENV['REDIS_URL'], expire_after: 3600 }",
    }


class WebApps:
    """They are stopped when `at_end` closes. `ports` has the HTTP port of each, by the name of its library."""

    def __init__(self, folder: Path, installation: Installation, at_end: ExitStack) -> None:
        self._folder = folder
        self._installation = installation
        self._at_end = at_end
        self.ports: dict[str, int] = {}

    def start(self, library: str, recipe: str, url: str) -> None:
        express = ["node", LIBRARIES / "silence/express_server.cjs", "127.0.0.1"]
        python = [self._installation.python, "-B"]
        commands: dict[str, Sequence[object]] = {
            "node-redis": express,
            "ioredis": express,
            "django": [*python, LIBRARIES / "silence/django_server.py", "127.0.0.1"],
            "flask": [*python, PROGRAMS / "flask_server.py"],
            "rack": ["ruby", PROGRAMS / "rack_server.rb"],
        }
        process = self._start(library, commands[library], REDIS_URL=url, RECIPE=recipe)
        assert process.stdout
        if not (port := process.stdout.readline()):
            raise Refused(f"{library} does not start: {(self._folder / f'{library}.log').read_text()}")
        self.ports[library] = int(port)

    def start_php(self, url: str) -> None:
        [port] = free_ports(1)
        if php_fpm := self._installation.php_fpm:
            self._start_php_fpm(php_fpm, url, port)
        else:
            self._start("php", ["php", "-S", f"127.0.0.1:{port}", PROGRAMS / "index.php"], REDIS_URL=url)
        wait_until("PHP listens", lambda: is_listening(port))
        self.ports["php"] = port

    def _start_php_fpm(self, program: Path, url: str, port: int) -> None:
        folder = self._folder
        (folder / "fpm.conf").write_text(FPM_SETTINGS.format(folder=folder))
        (folder / "Caddyfile").write_text(CADDYFILE.format(folder=folder, port=port, root=PROGRAMS))
        # the package is only unpacked, so it loads the extensions of the command line
        extensions = subprocess.check_output(["php", "-r", "echo PHP_CONFIG_FILE_SCAN_DIR;"], text=True)
        command = [program, "--nodaemonize", "--allow-to-run-as-root", "--fpm-config", folder / "fpm.conf"]
        self._start("php", command, REDIS_URL=url, PHP_INI_SCAN_DIR=extensions)
        wait_until("PHP-FPM listens", (folder / "fpm.sock").exists)
        self._start("caddy", ["caddy", "run"], HOME=str(folder))

    def _start(self, name: str, command: Sequence[object], **variables: str) -> subprocess.Popen[bytes]:
        modules = self._installation.node_modules
        environment = {
            # .ci/run installs Node.js there if that of the machine is too old
            "PATH": f"{modules}/.bin:{os.environ['PATH']}",
            "NODE_PATH": str(modules),
            "PYTHONPATH": str(LIBRARIES),
            "SESSION_SECRET": "a secret for this test",
            **variables,
        }
        with (self._folder / f"{name}.log").open("wb") as log:
            process = subprocess.Popen(
                [str(word) for word in command],
                cwd=self._folder,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=log,
            )
        self._at_end.callback(process.wait)
        # not SIGKILL, after which the workers of PHP-FPM would stay
        self._at_end.callback(process.terminate)
        return process
