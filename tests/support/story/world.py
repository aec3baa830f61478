"""The shops and the cluster, as events see them."""

import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from random import Random

from apps.accounts import Accounts
from apps.browser import Browser, Failed
from nodes import Node, wait_until

from story.allowances import OUTAGE
from story.cluster import Cluster, Problem
from story.model.jobs import count_runs, read_results
from story.model.site import Symptom, new_number
from story.shop import GUESTS, Shop

# unless the users need longer for a round
LONGEST_FAULT_SECS = 10
STATUS_POLL_SECS = 0.4
PROBE_SECS = 3
# five minutes, and some more
LOCKOUT_REPORTED_SECS = 330


@dataclass
class World:
    random: Random
    shops: list[Shop]
    cluster: Cluster
    new_binary: Path
    is_short: bool
    disconnected_subscribers: int = 0
    accounts: Accounts | None = None
    # set by a backup; each puts one shop back
    restorers: dict[str, Callable[[], None]] = field(default_factory=dict)

    def each(self, act: Callable[[Shop], object]) -> None:
        """For all shops at the same time."""
        with ThreadPoolExecutor(len(self.shops)) as threads:
            list(threads.map(act, self.shops))

    @contextmanager
    def traffic(self) -> Iterator[Callable[[], None]]:
        """Users take a round of all routes, and then random ones until the block ends.

        Yields a function that lets a fault last: at least until that round is over.
        """
        must_stop = threading.Event()
        rounds = {shop: threading.Event() for shop in self.shops}

        def visit(shop: Shop) -> None:
            try:
                shop.take_round(must_stop)
            finally:
                rounds[shop].set()
            shop.take_routes_until(must_stop)

        def let_fault_last() -> None:
            time.sleep(0 if self.is_short else self.random.uniform(0, LONGEST_FAULT_SECS))
            for is_over in rounds.values():
                is_over.wait()

        with ThreadPoolExecutor(1) as thread:
            visits = thread.submit(self.each, visit)
            try:
                yield let_fault_last
            finally:
                must_stop.set()
            visits.result()

    @contextmanager
    def outage(self) -> Iterator[None]:
        """No node serves during the block. Afterwards, each app must work again without a restart of its server."""
        self.each(lambda shop: shop.jobs.wait_for_all(shop.site))
        with ExitStack() as guests:
            for shop in self.shops:
                shop.jobs.allow_repeats(shop.jobs.recent(), OUTAGE)
                guests.enter_context(shop.guests(OUTAGE))
            with self.traffic():
                yield
            self.expect_problems()
            self.each(lambda shop: wait_until(f"{shop.name} has recovered", lambda: has_recovered(shop)))

    def expect_problems(self, *kinds: str, at: Node | None = None) -> None:
        """Waits until `sojourn status` reports exactly these, besides the lockouts that users have seen."""
        self._wait_for_status(f"the problems {kinds}" if kinds else "all is well", lambda seen: seen == set(kinds), at)

    def expect_any_problem(self, at: Node) -> None:
        self._wait_for_status("a problem", bool, at)

    def _wait_for_status(self, what: str, is_met: Callable[[set[str]], bool], node: Node | None) -> None:
        deadline = time.monotonic() + 90
        while True:
            problems = [each for each in self.cluster.problems(node or self.cluster.first) if not self._is_known(each)]
            if is_met({problem.kind for problem in problems}):
                return
            if time.monotonic() > deadline:
                raise Failed(f"`sojourn status` does not report {what}, but {problems}")
            time.sleep(STATUS_POLL_SECS)

    def _is_known(self, problem: Problem) -> bool:
        since = time.monotonic() - LOCKOUT_REPORTED_SECS
        return any(problem.is_lockout_in(shop.name) for shop in self.shops if shop.site.locked_out_at > since)

    def expect_lockout_reported(self, shop: Shop) -> None:
        if shop.site.has_new_lockout:
            shop.site.has_new_lockout = False
            problems = self.cluster.problems(self.cluster.leader())
            if not any(problem.is_lockout_in(shop.name) for problem in problems):
                shop.site.report(Symptom.SILENT_LOCKOUT, f"it reports {problems}")


def has_recovered(shop: Shop) -> bool:
    """Whether a sign-in and a job of each queue work. A worker may end at an error, and is restarted as by a supervisor."""
    browser, job = Browser(), f"probe-{new_number()}"
    try:
        browser.sign_in(shop.site.port(), GUESTS[0])
        if shop.library.worker:
            if shop.has_worker_ended():
                shop.restart_worker()
            shop.site.get(f"/job?id={job}")
            wait_until("the job has run", lambda: count_runs(shop.site)[job], PROBE_SECS)
        if shop.uses_streams:
            awaited = f"awaited-{job}"
            shop.site.get(f"/awaited?ids={awaited}")
            wait_until("its wait has returned", lambda: read_results(shop.site).get(awaited) == awaited, PROBE_SECS)
        return browser.session(shop.site.port()).user == GUESTS[0]
    except (Failed, TimeoutError):
        return False
