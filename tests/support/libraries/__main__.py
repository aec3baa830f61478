"""Runs the scenarios and prints their results. tests/libraries starts this and describes the arguments."""

import os
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from apps.install import install
from clients import APPS, HERE, App, wait_for_recovery
from machines import isolate
from revocation.access import run_access
from revocation.differences import run_revocation
from scenarios import SCENARIOS, SESSION_APPS

from cluster import Cluster, Route

# these have apps and clusters of their own
STANDALONE = {"revocation": run_revocation, "access": run_access}
# it needs a network of its own, so it runs as another process
SILENCE = "silence"


@dataclass
class Period:
    name: str
    start: float
    end: float


def start_apps(routes_by_app, cluster, installed, at_end):
    prefixes_by_user = {APPS[name].user: APPS[name].prefixes for name in routes_by_app}
    passwords = {user: cluster.add_app(user, prefixes) for user, prefixes in prefixes_by_user.items()}
    apps = []
    for name, routes in routes_by_app.items():
        for route in routes:
            app = App(name, route, cluster, passwords[APPS[name].user], installed)
            at_end.callback(app.kill)
            apps.append(app)
    return apps


def run_phase(phase, cluster, apps):
    start = time.monotonic()
    for number in range(phase.count):
        print(f"{phase.name}: {number + 1} of {phase.count}", flush=True)
        phase.disturb(cluster, apps, number)
        wait_for_recovery(apps)
    return Period(phase.name, start, time.monotonic())


def print_table(libraries, periods):
    headings = "".join(f"{'pause at ' + period.name:>19}" for period in periods)
    print(f"{'library':42}{'rounds':>7}{'failed':>8}{'checked':>9}{'lost':>6}{headings}")
    for library in libraries:
        counts = f"{len(library.successes):7}{library.errors.total():8}{library.checked:9}{len(library.lost):6}"
        pauses = "".join(f"{library.longest_pause(period.start, period.end):17.2f} s" for period in periods)
        print(f"{library.name:42}{counts}{pauses}")


def print_failures(libraries):
    for library in libraries:
        for text, count in library.errors.most_common(3):
            print(f"{library.name}: {count} × {text}")
        for text in library.lost[:3]:
            print(f"{library.name}: LOST OR REPEATED {text}")


def has_passed(app, scenario):
    allowed = scenario.allowed_errors.get(app.name, 0)
    return all(not library.lost and library.errors.total() <= allowed for library in app.libraries.values())


def run_scenario(scenario, routes_by_app, binary, installed):
    """Returns whether it has passed."""
    with ExitStack() as at_end:
        folder = Path(at_end.enter_context(tempfile.TemporaryDirectory(prefix="sojourn-libraries-")))
        cluster = Cluster(
            binary,
            folder,
            at_end,
            haproxy=scenario.haproxy,
            has_sentinel=scenario.uses(Route.SENTINEL),
            has_tls=scenario.has_tls,
        )
        if scenario.uses(Route.CONNECTOR):
            cluster.start_connector(at_end)
        apps = start_apps(routes_by_app, cluster, installed, at_end)
        libraries = [library for app in apps for library in app.libraries.values()]
        at_end.callback(print_failures, libraries)
        wait_for_recovery(apps)
        periods = [run_phase(phase, cluster, apps) for phase in scenario.phases if phase.count > 0]
        for app in apps:
            app.process.stdin.close()
        for app in apps:
            app.finish()
        print_table(libraries, periods)
    return all(has_passed(app, scenario) for app in apps)


def run_silence(names: list[str], binary: str, installed: str) -> bool:
    """Returns whether it has passed."""
    with tempfile.TemporaryDirectory(prefix="sojourn-libraries-") as folder:
        command = isolate([sys.executable, "-B", str(HERE / SILENCE), binary, installed, folder, *names])
        environment = {**os.environ, "PYTHONPATH": f"{HERE}:{HERE.parent}"}
        return subprocess.run(command, env=environment, check=False).returncode == 0


def select(names):
    """The chosen apps of each chosen scenario, with their routes."""
    apps_by_scenario = {name: scenario.apps for name, scenario in SCENARIOS.items()}
    apps_by_scenario[SILENCE] = dict.fromkeys(SESSION_APPS, "all routes")
    scenarios = [name for name in names if name in apps_by_scenario]
    if not scenarios and not set(STANDALONE).intersection(names):
        scenarios = apps_by_scenario
    apps = [name for name in names if name in APPS] or APPS
    selection = {}
    for name in scenarios:
        if routes_by_app := {app: routes for app, routes in apps_by_scenario[name].items() if app in apps}:
            selection[name] = routes_by_app
    return selection


def main(binary, installed, *names):
    known = [*SCENARIOS, SILENCE, *STANDALONE, *APPS]
    for name in names:
        if name not in known:
            print(f"tests/libraries: unknown name {name}; hint: choose from {', '.join(known)}", file=sys.stderr)
            return 2
    selection = select(names)
    standalone = [name for name in STANDALONE if not names or name in names]
    if not selection and not standalone:
        print("tests/libraries: these scenarios run none of these apps; hint: see --help", file=sys.stderr)
        return 2

    # an ordinary exit, so that all processes are ended
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _frame: sys.exit(128 + number))

    install(Path(installed))
    failed = []
    for name, routes_by_app in selection.items():
        print(f"\n== {name}", flush=True)
        if name == SILENCE:
            is_passed = run_silence(list(routes_by_app), binary, installed)
        else:
            is_passed = run_scenario(SCENARIOS[name], routes_by_app, binary, Path(installed))
        if not is_passed:
            failed.append(name)
    for name in standalone:
        print(f"\n== {name}", flush=True)
        if not STANDALONE[name](Path(binary), Path(installed)):
            failed.append(name)
    print(f"\nfailed: {', '.join(failed)}" if failed else "\npassed")
    return 1 if failed else 0


sys.exit(main(*sys.argv[1:]))
