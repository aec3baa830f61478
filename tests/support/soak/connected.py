"""Apps that have only the URL of a connector, and their visitors."""

import itertools
import threading
from contextlib import ExitStack
from pathlib import Path
from urllib.request import HTTPCookieProcessor, build_opener

from caches import Django, Store
from connector.sessions import LIGHT_TRAFFIC, signed_in_crowd
from connector.web_apps import Installation, WebApps, url_recipes
from visitors import Tally

from cluster import Cluster

LIBRARIES = ["node-redis", "ioredis", "django", "flask"]
# a megabyte, which fifty pages fill
CACHE_SHARE_PERCENT = 1
PAGE_PAUSE_SECS = 0.5


class SessionApps:
    """Each request reads and saves a session."""

    def __init__(self, cluster: Cluster, connector_port: int, installed: Path, tally: Tally, at_end: ExitStack) -> None:
        self._tally = tally
        installation = Installation(installed / "node/node_modules", "ioredis", installed / "python/bin/python", None)
        recipes = url_recipes(installation)
        self._apps = WebApps(cluster.folder, installation, at_end)
        for library in LIBRARIES:
            url = f"redis://{library}:{cluster.add_app(library)}@127.0.0.1:{connector_port}"
            self._apps.start(library, recipes[library], url)

    def run(self, has_ended: threading.Event) -> None:
        with signed_in_crowd(self._apps, LIGHT_TRAFFIC) as crowd:
            has_ended.wait()
        for library, visitors in crowd.by_app.items():
            successes = [None] * (len(visitors.requests) - len(visitors.failures))
            for failure in [*successes, *visitors.failures]:
                self._tally.record(f"{library} behind the connector", failure)


class CachedSite:
    """One visitor opens new pages. The session is the oldest key beside them, and must not be evicted."""

    def __init__(self, cluster: Cluster, connector_port: int, installed: Path, tally: Tally, at_end: ExitStack) -> None:
        self._tally = tally
        self._store = Store(cluster, connector_port)
        self._steady_node = cluster.nodes[0]
        self._steady_node.run("app", "set", "cached", f"--share={CACHE_SHARE_PERCENT}")
        self._site = Django(self._store.url, installed, at_end)
        self._browser = build_opener(HTTPCookieProcessor())
        self._site.sign_in(self._browser, user=1)

    def run(self, has_ended: threading.Event) -> None:
        pages = itertools.count()
        while not has_ended.wait(PAGE_PAUSE_SECS):
            self._tally.record("page into a full cache", self._open_page(next(pages)))
        stats = self._store.read_info(self._steady_node, "stats")
        print(f"the cache has evicted {stats['evicted_keys']} keys")
        if int(stats["evicted_keys"]) == 0:
            self._tally.record("page into a full cache", "the cache has never been full")

    def _open_page(self, number: int) -> str | None:
        """Returns what has failed."""
        try:
            self._site.open_page(self._browser, number)
            return None if self._site.is_signed_in(self._browser, user=1) else "signed out"
        except (OSError, ValueError) as error:
            return repr(error)
