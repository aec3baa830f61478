"""Apps that have only the URL of a connector, and their visitors."""

import itertools
import threading

from apps.browser import Browser, Failed, expect
from apps.launcher import Launcher
from apps.library import LIBRARIES
from apps.resp import call
from apps.visitors import Traffic, signed_in_crowd
from visitors import Tally

from cluster import Cluster, Route

SESSION_APPS = ["express-own-user", "express-passport", "django", "flask"]
TRAFFIC = Traffic(first_visitors=6, arrival_secs=0.3, can_grow=False)
# a megabyte, which fifty pages fill
CACHE_SHARE_PERCENT = 1
PAGE_BYTES = 20_000
PAGE_PAUSE_SECS = 0.5
USER = "17"


class SessionApps:
    """Each request reads and saves a session."""

    def __init__(self, cluster: Cluster, launcher: Launcher, tally: Tally) -> None:
        self._tally = tally
        self._ports = {}
        for name in SESSION_APPS:
            url = cluster.url(Route.CONNECTOR, name, cluster.add_app(name))
            self._ports[name] = launcher.inside(name).start_server(LIBRARIES[name], url).port

    def run(self, has_ended: threading.Event) -> None:
        with signed_in_crowd(self._ports, TRAFFIC) as crowd:
            has_ended.wait()
        for name, visitors in crowd.by_app.items():
            successes = [None] * (len(visitors.requests) - len(visitors.failures))
            for failure in [*successes, *visitors.failures]:
                self._tally.record(f"{name} behind the connector", failure)


class CachedSite:
    """One visitor opens new pages. The session is the oldest key beside them, and must not be evicted."""

    def __init__(self, cluster: Cluster, launcher: Launcher, tally: Tally) -> None:
        self._tally = tally
        password = cluster.add_app("cached")
        cluster.nodes[0].run("app", "set", "cached", "--cache-db=0", f"--share={CACHE_SHARE_PERCENT}")
        self._steady_url = cluster.url(Route.FIRST_NODE, "cached", password)
        url = cluster.url(Route.CONNECTOR, "cached", password)
        self._port = launcher.inside("cached").start_server(LIBRARIES["django"], url).port
        self._browser = Browser()
        self._browser.sign_in(self._port, USER)

    def run(self, has_ended: threading.Event) -> None:
        pages = itertools.count()
        while not has_ended.wait(PAGE_PAUSE_SECS):
            self._tally.record("page into a full cache", self._open_page(next(pages)))
        if "evicted_keys:0\r" in str(call(self._steady_url, "INFO", "stats")):
            self._tally.record("page into a full cache", "the cache has never been full")

    def _open_page(self, number: int) -> str | None:
        """Returns what has failed."""
        try:
            page = self._browser.visit(self._port, f"/page?id={number}&version={number}&size={PAGE_BYTES}")
            expect(page, str(number), "the page")
            expect(self._browser.session(self._port).user, USER, "the user")
        except Failed as error:
            return str(error)
        return None
