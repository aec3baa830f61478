"""Runs the scenarios with a connector. tests/libraries describes them, and starts this in one of these ways:

BINARY LIBRARIES FOLDER connector [ROW…]   in new namespaces
BINARY LIBRARIES FOLDER jobs               in new namespaces
BINARY CLIENTS FOLDER short                with the libraries that .ci/run installs
"""

import os
import signal
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from machines import create_network

from connector import jobs, sessions
from connector.deployment import APPS_MACHINE, LOOPBACK, Deployment, Machine
from connector.rows import ROWS, SHORT_ROWS, Setup
from connector.web_apps import Installation


def create_machines(folder: Path) -> dict[Setup, list[Machine]]:
    """Returns the machines with nodes for each setup."""
    servers = [Machine(host, server) for host, server in create_network("nodes.localhost", folder).items()]
    for machine in [APPS_MACHINE, *servers]:
        machine.allow_dropping()
    beside = [APPS_MACHINE, *servers[1:]]
    return {Setup.ONE_NODE: [APPS_MACHINE], Setup.BESIDE: beside, Setup.ELSEWHERE: servers, Setup.UPGRADE: beside}


@contextmanager
def deploy(binary: Path, machines: list[Machine], folder: Path) -> Iterator[Deployment]:
    folder.mkdir()
    with ExitStack() as at_end:
        deployment = Deployment(binary, machines, folder, at_end)
        try:
            yield deployment
        except Exception:
            deployment.print_logs()
            raise


def run_table(binary: Path, installation: Installation, folder: Path, names: list[str]) -> list[str]:
    old_binary = Path(os.environ.get("TEST_OLD_BINARY") or binary)
    chosen = [row for row in ROWS if row.name in names] or ROWS
    failed = []
    print(sessions.HEADINGS, flush=True)
    for setup, machines in create_machines(folder).items():
        if rows := [row for row in chosen if row.setup == setup]:
            with deploy(old_binary if setup == Setup.UPGRADE else binary, machines, folder / setup.name) as deployment:
                failed += sessions.run_rows(rows, deployment, installation, binary)
    return failed


def run_short(binary: Path, installation: Installation, folder: Path) -> list[str]:
    print(sessions.HEADINGS, flush=True)
    with deploy(binary, LOOPBACK, folder / "short") as deployment:
        return sessions.run_rows(SHORT_ROWS, deployment, installation, binary)


def run_jobs(binary: Path, installation: Installation, folder: Path) -> list[str]:
    print(jobs.HEADINGS, flush=True)
    with deploy(binary, create_machines(folder)[Setup.BESIDE], folder / "jobs") as deployment:
        has_passed = jobs.run_jobs("brpop", deployment, installation)
        # only for the report: Celery also subscribes, so a move disconnects it
        jobs.run_jobs("celery", deployment, installation)
    return [] if has_passed else ["brpop"]


def main(binary: str, installed: str, folder: str, scenario: str, *names: str) -> int:
    # an ordinary exit, so that all processes are ended
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _frame: sys.exit(128 + number))

    if scenario == "short":
        failed = run_short(Path(binary), Installation.of_ci_run(Path(installed)), Path(folder))
    elif scenario == "jobs":
        failed = run_jobs(Path(binary), Installation.of_tests_libraries(Path(installed)), Path(folder))
    else:
        failed = run_table(Path(binary), Installation.of_tests_libraries(Path(installed)), Path(folder), list(names))
    if failed:
        print(f"failed rows: {', '.join(failed)}")
    return 1 if failed else 0


sys.exit(main(*sys.argv[1:]))
