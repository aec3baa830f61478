"""Runs rows of faults while visitors use the six apps, and judges what the visitors saw."""

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path

from nodes import wait_until
from silence.visitors import TickClock, Traffic, Visitors

from connector.deployment import Deployment
from connector.rows import Promise, Row, Setup, Stage
from connector.web_apps import Installation, WebApps, url_recipes

FULL_TRAFFIC = Traffic(first_visitors=30, arrival_secs=0.1, can_grow=False)
# a debug build on a slow machine keeps up with this
LIGHT_TRAFFIC = Traffic(first_visitors=6, arrival_secs=0.3, can_grow=False)
LIMIT_SECS = 2
CLOCK = TickClock()
HEADINGS = f"{'row':22}{'failed / all':>14}{'signed out':>12}{'slowest':>10}{'':12}{'moves':>6}{'load':>6}"


class Crowd:
    """The visitors of all apps."""

    def __init__(self, apps: WebApps, traffic: Traffic) -> None:
        self.by_app = {name: Visitors([("127.0.0.1", port)], CLOCK, traffic) for name, port in apps.ports.items()}

    def count_requests(self) -> dict[str, int]:
        return {name: len(visitors.requests) for name, visitors in self.by_app.items()}

    def wait_for_all(self) -> None:
        """Waits until each visitor has had another answer."""
        for name, first in self.count_requests().items():
            wait_until(f"the visitors of {name} have returned", partial(self.by_app[name].have_all_returned, first))

    def stop(self) -> None:
        for visitors in self.by_app.values():
            visitors.stop()
        wait_until("all requests have ended", lambda: not any(each.open_requests() for each in self.by_app.values()))

    def failures(self) -> list[str]:
        """The number of failures of each app that has any, with the first ones."""
        failed = {name: visitors.failures for name, visitors in self.by_app.items() if visitors.failures}
        return [f"{name}: {len(failures)} failed, such as {failures[:2]}" for name, failures in failed.items()]


@contextmanager
def signed_in_crowd(apps: WebApps, traffic: Traffic) -> Iterator[Crowd]:
    crowd = Crowd(apps, traffic)
    try:
        crowd.wait_for_all()
        yield crowd
    finally:
        crowd.stop()


def run_row(row: Row, deployment: Deployment, apps: WebApps, new_binary: Path) -> bool:
    """Prints its line of the table, and returns whether it has kept its promise."""
    traffic = LIGHT_TRAFFIC if row.setup == Setup.LOOPBACK else FULL_TRAFFIC
    with signed_in_crowd(apps, traffic) as crowd:
        deployment.connector_node()
        sign_ins = crowd.count_requests()
        earlier_moves = deployment.count_moves()
        row.fault(Stage(deployment, new_binary, crowd.wait_for_all))
        # the connector's return to its preferred node must not fail a request either
        deployment.connector_node()
        crowd.wait_for_all()

    failed = sum(len(visitors.failures) for visitors in crowd.by_app.values())
    signed_out = sum(visitors.count_signed_out() for visitors in crowd.by_app.values())
    slowest_secs, slowest_app = max(
        (request.wall_secs, name)
        for name, visitors in crowd.by_app.items()
        for request in visitors.requests[sign_ins[name] :]
    )
    counts = f"{failed} / {sum(crowd.count_requests().values())}"
    moves = deployment.count_moves() - earlier_moves
    figures = f"{counts:>14}{signed_out:12}{slowest_secs:8.2f} s {slowest_app:11}{moves:6}{os.getloadavg()[0]:6.1f}"
    print(f"{row.name:22}{figures}", *crowd.failures(), sep="\n    ", flush=True)

    match row.promise:
        case Promise.UNNOTICED:
            return failed == 0 and slowest_secs <= LIMIT_SECS
        case Promise.NO_FAILURE:
            return failed == 0
        case Promise.RECOVERY:
            return have_apps_recovered(apps)


def have_apps_recovered(apps: WebApps) -> bool:
    with signed_in_crowd(apps, FULL_TRAFFIC) as crowd:
        crowd.wait_for_all()
    for failure in crowd.failures():
        print(f"    after the fault, {failure}", flush=True)
    return not crowd.failures()


def run_rows(rows: list[Row], deployment: Deployment, installation: Installation, new_binary: Path) -> list[str]:
    """Returns the names of the rows that have failed."""
    failed = []
    with ExitStack() as at_end:
        apps = WebApps(deployment.folder, installation, at_end)
        for library, recipe in url_recipes(installation).items():
            apps.start(library, recipe, deployment.add_app(library))
        apps.start_php(deployment.add_app("php"))
        for row in rows:
            if not run_row(row, deployment, apps, new_binary):
                failed.append(row.name)
                deployment.print_logs()
    return failed
