"""Starts the apps beside this file, and records what they report.

An app gets its URL as an argument and in `REDIS_URL`, and its code from the manual in `RECIPE`. It repeats a round for
each of its libraries, and never reconnects by itself where the library keeps a connection. It prints a line for each
round, with tabs between the words:

    ok NAME             the round succeeded
    error NAME TEXT     the library reported an error, or a message did not arrive
    lost NAME TEXT      an acknowledged write is missing, or took effect twice

When its input ends, the app reads all that it has written, prints `checked NAME COUNT` and ends.
"""

import os
import signal
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import pairwise
from pathlib import Path

import recipes
from nodes import wait_until

from cluster import DNS_NAME, HOSTS

HERE = Path(__file__).resolve().parent
# so many rounds in a row show that a library has recovered
ROUNDS_PER_STEP = 5


@dataclass
class AppKind:
    runtime: str
    script: str
    libraries: list
    recipe: Callable | None = None
    # the app's name in Sojourn and its prefixes; without any, it has a namespace, as in the manual
    user: str = "shop"
    prefixes: tuple = ()
    # before the URL
    arguments: tuple = ()


def _shared_app(app, rounds, recipe=None, user="shop"):
    return AppKind("python", "app_rounds.py", [rounds], recipe, user, arguments=(rounds, app))


SENTINEL_CLIENTS = ["redis-py", "ioredis5", "node-redis", "predis", "redis-rb"]
APPS = {
    "socket.io": AppKind("node", "socket_io.cjs", ["messages"], user="express", prefixes=("sess:",)),
    "socket.io-broadcasts": AppKind("node", "socket_io.cjs", ["broadcasts"], arguments=("broadcasts",)),
    "channels": AppKind("python", "channels_app.py", ["messages"], user="django", prefixes=("asgi",)),
    "laravel": AppKind("php", "laravel.php", ["Laravel tags"], user="laravel", prefixes=("laravel:",)),
    "symfony": AppKind("php", "symfony.php", ["Symfony tags"], user="symfony", prefixes=("symfony:", "{symfony:")),
    "spring": AppKind("python", "spring_session.py", ["Spring Session"], user="spring", prefixes=("spring:",)),
    "express-ioredis": _shared_app("express-passport", "sessions", recipes.express_with_ioredis),
    "express-node-redis": _shared_app("express-own-user", "sessions", recipes.express_with_node_redis),
    "django-sessions": _shared_app("django", "sessions", recipes.django),
    "ioredis": AppKind("node", "ioredis_counters.cjs", ["INCR", "pipeline", "MULTI", "WATCH"], recipes.ioredis_client),
    "short-connections": AppKind("python", "short_connections.py", ["requests"]),
    "writers": AppKind("python", "writers.py", ["INCR", "pipeline", "LPUSH", "BRPOP"]),
    "celery": AppKind("python", "celery_queue.py", ["jobs"], recipes.celery),
    "laravel-queue": AppKind("laravel", "laravel_queue.php", ["jobs"], recipes.laravel_queue),
    "sidekiq": AppKind("ruby", "sidekiq_queue.rb", ["jobs"], user="sidekiq"),
    "bull": _shared_app("express-passport", "jobs", user="bull"),
    "bee-queue": _shared_app("express-own-user", "jobs", user="bee"),
    "dramatiq": _shared_app("flask", "jobs", user="dramatiq"),
    "huey": AppKind("python", "huey_queue.py", ["jobs"], user="huey"),
    "arq": AppKind("arq", "arq_queue.py", ["jobs"], user="arq"),
    **{
        name: AppKind("python", "sentinel/main.py", ["writes"], recipes.sentinel_port, arguments=(name,))
        for name in SENTINEL_CLIENTS
    },
}


@dataclass
class Library:
    name: str
    # when its rounds succeeded
    successes: list = field(default_factory=list)
    successes_in_a_row: int = 0
    errors: Counter = field(default_factory=Counter)
    lost: list = field(default_factory=list)
    checked: int = 0

    def longest_pause(self, start, end):
        return max(later - earlier for earlier, later in pairwise(self.successes) if start < later <= end)


class App:
    def __init__(self, name, route, cluster, password, installed, visitor_pause_secs=0):
        kind = APPS[name]
        self.name = name
        self.title = f"{name} ({route.value})"
        self.libraries = {library: Library(f"{self.title}: {library}") for library in kind.libraries}
        interpreter = {
            "node": ["node", "--require", HERE / "resolver/resolver.cjs"],
            "python": [installed / "python/bin/python", "-B"],
            "arq": [installed / "arq/bin/python", "-B"],
            "php": ["php", "-d", f"include_path={installed}/php/usr/share/php:/usr/share/php"],
            "laravel": ["php", "-d", f"include_path={installed}/laravel/usr/share/php"],
            "ruby": ["ruby"],
        }[kind.runtime]
        url = cluster.url(route, kind.user, password)
        environment = {
            "PATH": os.environ["PATH"],
            "INSTALLED": str(installed),
            "PYTHONPATH": str(HERE.parent),
            "NODE_PATH": str(installed / "node/node_modules"),
            # the empty entry at the end stands for the system's gems
            "GEM_PATH": f"{installed}/sidekiq/usr/share/rubygems-integration/all:",
            "REDIS_URL": url,
            "RECIPE": kind.recipe(cluster, route) if kind.recipe else "",
            "VISITOR_PAUSE_SECS": str(visitor_pause_secs),
            "DNS_NAME": DNS_NAME,
            "DNS_ADDRESSES": " ".join(HOSTS.values()),
        }
        if cluster.certificate:
            environment.update(NODE_EXTRA_CA_CERTS=cluster.certificate, SSL_CERT_FILE=cluster.certificate)
        self.process = subprocess.Popen(
            # apps that never pause would otherwise starve the nodes
            ["nice", "-n", "5", *interpreter, HERE / kind.script, *kind.arguments, url],
            env=environment,
            cwd=cluster.folder,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            process_group=0,
        )
        self._reader = threading.Thread(target=self._record, daemon=True)
        self._reader.start()

    def _record(self):
        for line in self.process.stdout:
            result, name, text = [*line.rstrip("\n").split("\t", 2), "", ""][:3]
            library = self.libraries.get(name)
            if not library:
                print(f"{self.title}: {line}", end="", flush=True)
            elif result == "ok":
                library.successes.append(time.monotonic())
                library.successes_in_a_row += 1
            elif result == "error":
                library.errors[text[:100]] += 1
                library.successes_in_a_row = 0
            elif result == "lost":
                library.lost.append(text)
            else:
                library.checked = int(text)

    def works(self):
        if self.process.poll() is not None:
            sys.exit(f"the app {self.title} has ended")
        return all(library.successes_in_a_row >= ROUNDS_PER_STEP for library in self.libraries.values())

    def finish(self):
        wait_until(f"the app {self.title} has checked its writes", lambda: self.process.poll() is not None)
        if self.process.returncode != 0:
            sys.exit(f"the app {self.title} could not check its writes")
        self._reader.join()

    def kill(self):
        """Ends the app and its workers."""
        with suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()


def wait_for_recovery(apps):
    for app in apps:
        for library in app.libraries.values():
            library.successes_in_a_row = 0
    for app in apps:
        wait_until(f"the app {app.title} works", app.works)
