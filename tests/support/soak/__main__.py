"""Runs the soak and prints its results. tests/soak starts this and describes the arguments."""

import shutil
import signal
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from apps.install import install_node_and_python
from apps.launcher import Launcher
from clients import App, wait_for_recovery
from connected import CachedSite, SessionApps
from installation import Installation
from usage import Usage
from visitors import PAUSE_SECS, Tally, Visitor

from cluster import Route

CYCLE_SECS = 600
MIN_CYCLES = 4
# the Raft log must reach its full size within the first third
GROWTH_JUDGED_FROM_SECS = 90 * 60
EMAILS = [f"{name}@example.com" for name in ["ada", "grace", "edsger", "barbara"]]
ROUTES_BY_APP = {"express-ioredis": Route.SENTINEL, "django-sessions": Route.HAPROXY}


def start_apps(cluster, installed, at_end):
    password = cluster.add_app("shop")
    apps = []
    for name, route in ROUTES_BY_APP.items():
        app = App(name, route, cluster, password, installed, visitor_pause_secs=PAUSE_SECS)
        at_end.callback(app.kill)
        apps.append(app)
    wait_for_recovery(apps)
    return apps


def operate(installation, tally, secs):
    """Spreads deploys, restarts and backups evenly over the time."""
    tasks = [installation.deploy, installation.restart, installation.back_up]
    cycles = max(MIN_CYCLES, secs // CYCLE_SECS)
    next_task_at = time.monotonic()
    for cycle in range(cycles):
        for task in tasks:
            result = task(cycle)
            print(f"{time.strftime('%T')} {result}; {tally.failed.total()} of {tally.sent.total()} requests failed")
            next_task_at += secs / cycles / len(tasks)
            time.sleep(max(0, next_task_at - time.monotonic()))


def operate_beside(workers, installation, tally, secs):
    has_ended = threading.Event()
    with ThreadPoolExecutor(len(workers)) as threads:
        running = [threads.submit(worker.run, has_ended) for worker in workers]
        try:
            operate(installation, tally, secs)
        finally:
            has_ended.set()
        for worker in running:
            worker.result()


def finish_app(app, tally):
    app.process.stdin.close()
    app.finish()
    for library in app.libraries.values():
        tally.sent[library.name] += len(library.successes)
        for failure in [*library.errors.elements(), *library.lost]:
            tally.record(library.name, failure)


def report(tally, usages, secs):
    """Returns whether the soak has passed."""
    print(f"\n{'requests':42}{'sent':>14}{'failed':>14}")
    for kind, sent in tally.sent.items():
        print(f"{kind:42}{sent:14}{tally.failed[kind]:14}")
    for usage in usages:
        usage.print_table(secs)
    if secs < GROWTH_JUDGED_FROM_SECS:
        print("\nthis run is too short to judge growth")
        return not tally.failed
    return not tally.failed and all(usage.levels_off() for usage in usages)


def soak(binary, installed, folder, secs):
    """Returns whether it has passed."""
    with ExitStack() as at_end:
        installation = Installation(binary, installed, folder, at_end)
        for email in EMAILS:
            installation.add_user(email)
        apps = start_apps(installation.cluster, installed, at_end)
        tally = Tally()
        visitors = [Visitor(email, installation, tally) for email in EMAILS]
        usages = [Usage("the first node", installation.steady_node), Usage("the site", installation.site)]
        installation.cluster.start_connector(at_end)
        launcher = Launcher(installed, folder, at_end)
        connected = [kind(installation.cluster, launcher, tally) for kind in (SessionApps, CachedSite)]
        operate_beside([*visitors, *connected, *usages], installation, tally, secs)
        for app in apps:
            finish_app(app, tally)
        return report(tally, usages, secs)


def main(binary, installed, secs):
    # an ordinary exit, so that all processes are ended
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _frame: sys.exit(128 + number))

    install_node_and_python(Path(installed))
    folder = Path(tempfile.mkdtemp(prefix="sojourn-soak-"))
    print(f"logs and data: {folder}")
    if not soak(binary, Path(installed), folder, int(secs)):
        print(f"\nfailed; hint: the logs are in {folder}")
        return 1
    shutil.rmtree(folder)
    print("\npassed")
    return 0


sys.exit(main(*sys.argv[1:]))
