"""Runs the apps beside this file through failures of nodes. tests/libraries starts this and describes the arguments.

An app gets the URL of the balancer. It repeats a round for each of its libraries, and never reconnects by itself where
the library keeps a connection. It prints a line for each round, with tabs between the words:

    ok NAME             the round succeeded
    error NAME TEXT     the library reported an error, or a message did not arrive
    lost NAME TEXT      an acknowledged write is missing

When its input ends, the app reads all that it has written, prints `checked NAME COUNT` and ends.
"""

import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path

from cluster import WAIT_SECS, Cluster, wait_until
from install import HERE, install

# so many rounds in a row show that a library has recovered
ROUNDS_PER_STEP = 10


@dataclass
class AppKind:
    language: str
    script: str
    prefixes: list
    libraries: list


APPS = {
    "express": AppKind("node", "express.cjs", ["sess:", "rl:"], ["connect-redis", "rate-limit-redis", "Socket.IO"]),
    "django": AppKind("python", "django_app.py", ["django:", "asgi"], ["Django sessions", "Django cache", "Channels"]),
    "laravel": AppKind("php", "laravel.php", ["laravel:"], ["Laravel tags"]),
    "symfony": AppKind("php", "symfony.php", ["symfony:", "{symfony:"], ["Symfony tags"]),
    "spring": AppKind("python", "spring_session.py", ["spring:"], ["Spring Session"]),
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
        pairs = zip(self.successes, self.successes[1:])
        return max(later - earlier for earlier, later in pairs if start < later <= end)


class App:
    def __init__(self, name, url, installed):
        kind = APPS[name]
        self.name = name
        self.libraries = {library: Library(library) for library in kind.libraries}
        interpreter = {
            "node": ["node"],
            "python": [installed / "python/bin/python", "-B"],
            "php": ["php", "-d", f"include_path={installed}/php/usr/share/php:/usr/share/php"],
        }[kind.language]
        self.process = subprocess.Popen(
            [*interpreter, HERE / kind.script, url],
            env={"PATH": os.environ["PATH"], "NODE_PATH": str(installed / "node/node_modules")},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )
        self._reader = threading.Thread(target=self._record, daemon=True)
        self._reader.start()

    def _record(self):
        for line in self.process.stdout:
            result, name, text = [*line.rstrip("\n").split("\t", 2), "", ""][:3]
            library = self.libraries.get(name)
            if not library:
                print(f"{self.name}: {line}", end="", flush=True)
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
            sys.exit(f"the app {self.name} has ended")
        return all(library.successes_in_a_row >= ROUNDS_PER_STEP for library in self.libraries.values())

    def finish(self):
        if self.process.wait(WAIT_SECS) != 0:
            sys.exit(f"the app {self.name} could not check its writes")
        self._reader.join()


def wait_for_recovery(apps):
    for app in apps:
        for library in app.libraries.values():
            library.successes_in_a_row = 0
    for app in apps:
        wait_until(f"the app {app.name} works", app.works)


def restart(node, how, apps):
    node.stop(how)
    wait_for_recovery(apps)
    node.start()
    wait_for_recovery(apps)


def disturb(cluster, apps):
    """Returns when the kills, and when the restarts began and ended."""
    began = time.monotonic()
    for _ in range(2):
        print("killing the leader", flush=True)
        restart(cluster.leader(), signal.SIGKILL, apps)
    killed = time.monotonic()
    print("restarting the nodes one after the other", flush=True)
    for node in cluster.nodes:
        restart(node, signal.SIGTERM, apps)
    return [(began, killed), (killed, time.monotonic())]


def print_table(libraries, phases):
    print(f"{'library':18}{'rounds':>7}{'failed':>8}{'checked':>9}{'lost':>6}{'pause at kills':>16}{'at restarts':>13}")
    for library in libraries:
        kills, restarts = (library.longest_pause(*phase) for phase in phases)
        counts = f"{len(library.successes):7}{library.errors.total():8}{library.checked:9}{len(library.lost):6}"
        print(f"{library.name:18}{counts}{kills:14.2f} s{restarts:11.2f} s")


def print_failures(libraries):
    for library in libraries:
        for text, count in library.errors.most_common(3):
            print(f"{library.name}: {count} × {text}")
        for text in library.lost[:3]:
            print(f"{library.name}: LOST {text}")


def main(binary, installed, *names):
    for name in names:
        if name not in APPS:
            print(f"tests/libraries: unknown app {name}; hint: choose from {', '.join(APPS)}", file=sys.stderr)
            return 2

    # an ordinary exit, so that all processes are ended
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _frame: sys.exit(128 + number))

    install(Path(installed))
    with ExitStack() as at_end:
        folder = Path(at_end.enter_context(tempfile.TemporaryDirectory(prefix="sojourn-libraries-")))
        cluster = Cluster(binary, folder, at_end)
        apps = []
        for name in names or APPS:
            apps.append(App(name, cluster.add_app(name, APPS[name].prefixes), Path(installed)))
            at_end.callback(apps[-1].process.kill)
        libraries = [library for app in apps for library in app.libraries.values()]
        at_end.callback(print_failures, libraries)
        wait_for_recovery(apps)
        phases = disturb(cluster, apps)
        for app in apps:
            app.process.stdin.close()
        for app in apps:
            app.finish()
        print_table(libraries, phases)
    return 1 if any(library.lost for library in libraries) else 0


sys.exit(main(*sys.argv[1:]))
