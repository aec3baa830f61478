"""Starts six apps that have only their URL and the session settings of the manual. Each counts a session's visits."""

import os
import subprocess
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from manual import code_block, replace
from nodes import Refused, free_ports, is_listening, wait_until

from connector.deployment import Deployment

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


class WebApps:
    """They are stopped when `at_end` closes. `ports` has the HTTP port of each, by the name of its library."""

    def __init__(self, deployment: Deployment, installation: Installation, at_end: ExitStack) -> None:
        self._deployment = deployment
        self._installation = installation
        self._at_end = at_end
        express = code_block(PAGE, "RedisStore")
        for_ioredis = {
            "'connect-redis'": "'connect-redis8'",
            "{ createClient } = require('redis')": f"Redis = require('{installation.ioredis_package}')",
            "createClient({ url: process.env.REDIS_URL })": "new Redis(process.env.REDIS_URL)",
            "client.connect();": "",
        }
        express_server = ["node", LIBRARIES / "silence/express_server.cjs", "127.0.0.1"]
        django_server = [installation.python, "-B", LIBRARIES / "silence/django_server.py", "127.0.0.1"]
        self.ports = {
            "node-redis": self._start_server("node-redis", express_server, express),
            "ioredis": self._start_server("ioredis", express_server, replace(express, for_ioredis)),
            "django": self._start_server("django", django_server, code_block(PAGE, "SESSION_ENGINE")),
            "flask": self._start_server("flask", [installation.python, "-B", PROGRAMS / "flask_server.py"]),
            "php": self._start_php(),
            "rack": self._start_server("rack", ["ruby", PROGRAMS / "rack_server.rb"]),
        }

    def _start_server(self, name: str, command: Sequence[object], recipe: str = "") -> int:
        process = self._start(name, command, REDIS_URL=self._deployment.add_app(name), RECIPE=recipe)
        assert process.stdout
        if not (port := process.stdout.readline()):
            raise Refused(f"{name} does not start: {(self._deployment.folder / f'{name}.log').read_text()}")
        return int(port)

    def _start_php(self) -> int:
        url = self._deployment.add_app("php")
        [port] = free_ports(1)
        if php_fpm := self._installation.php_fpm:
            self._start_php_fpm(php_fpm, url, port)
        else:
            self._start("php", ["php", "-S", f"127.0.0.1:{port}", PROGRAMS / "index.php"], REDIS_URL=url)
        wait_until("PHP listens", lambda: is_listening(port))
        return port

    def _start_php_fpm(self, program: Path, url: str, port: int) -> None:
        folder = self._deployment.folder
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
        folder = self._deployment.folder
        with (folder / f"{name}.log").open("wb") as log:
            process = subprocess.Popen(
                [str(word) for word in command],
                cwd=folder,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=log,
            )
        self._at_end.callback(process.wait)
        # not SIGKILL, after which the workers of PHP-FPM would stay
        self._at_end.callback(process.terminate)
        return process
