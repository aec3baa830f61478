"""Starts one of tests/support/apps, and visits it in rounds: app_rounds.py sessions|jobs LIBRARY URL.

By default, visitors never pause, so commands are always under way. clients.py describes the output.
"""

import os
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from apps.browser import Browser
from apps.launcher import Launcher
from apps.library import HERE as APPS
from apps.library import LIBRARIES
from rounds import repeat, report, run_until_input_ends
from story.model.jobs import Jobs, count_runs
from story.model.site import Site

RESOLVER = Path(__file__).resolve().parent / "resolver"
INHERITED = ("DNS_NAME", "DNS_ADDRESSES", "NODE_EXTRA_CA_CERTS", "SSL_CERT_FILE")
VISITORS = 4

name, library, url = sys.argv[1], LIBRARIES[sys.argv[2]], sys.argv[3]


class Visitor:
    def __init__(self, port: int) -> None:
        self.cart = 0
        self._port = port
        self._browser = Browser()

    def run(self) -> None:
        repeat(name, self._send_request, pause_secs=float(os.environ["VISITOR_PAUSE_SECS"]))
        self._send_request(1)

    def _send_request(self, number: int) -> None:
        """Saves and reads in turn. Express hides a failed save, and Django a failed read: only the cart shows them."""
        if number % 2 == 0:
            expected, self.cart = self.cart + 1, int(self._browser.visit(self._port, "/cart"))
        else:
            expected, self.cart = self.cart, self._browser.session(self._port).cart
        if self.cart != expected:
            report("lost", name, f"{self.cart} items instead of {expected}")


def keep_sessions(launcher: Launcher) -> None:
    server = launcher.start_server(
        library,
        url,
        ONLY_SESSIONS="1",
        SESSION_RECIPE=os.environ["RECIPE"],
        NODE_OPTIONS=f"--require={RESOLVER}/resolver.cjs",
        PYTHONPATH=f"{APPS}/shared:{RESOLVER}",
        **{variable: os.environ[variable] for variable in INHERITED if variable in os.environ},
    )
    visitors = [Visitor(server.port) for _ in range(VISITORS)]
    run_until_input_ends(*(visitor.run for visitor in visitors))
    report("checked", name, sum(visitor.cart for visitor in visitors))


def run_jobs(launcher: Launcher) -> None:
    site = Site(library, launcher.folder, ports=[launcher.start_server(library, url).port])
    launcher.start_worker(library, url)
    jobs = Jobs()

    def run_round(number: int) -> None:
        [jobs.add, jobs.add_in_bulk, jobs.add_flaky][number % 3](site)
        jobs.wait_for_all(site)

    run_until_input_ends(lambda: repeat(name, run_round))
    for _symptom, details in site.findings:
        report("lost", name, details)
    report("checked", name, len(count_runs(site)))


with ExitStack() as at_end:
    folder = Path(tempfile.mkdtemp(prefix=f"{library.name}-", dir=Path.cwd()))
    run = keep_sessions if name == "sessions" else run_jobs
    run(Launcher(Path(os.environ["INSTALLED"]), folder, at_end, shares_process_group=True))
