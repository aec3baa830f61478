"""An app behind a connector writes ten times its share into its cache, while the leader crashes."""

import itertools
import math
import signal
import socket
import subprocess
import tempfile
import threading
import time
from collections import Counter
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Protocol
from urllib.request import HTTPCookieProcessor, OpenerDirector, build_opener

from clients import HERE
from nodes import Node, free_ports, is_listening, wait_until

from cluster import Cluster

SHARE_BYTES = 4 << 20
SHARES_WRITTEN = 10
SHARES_BEFORE_CRASH = 3
VISITORS = 3
SAMPLES_PER_COUNT = 50
TIMEOUT_SECS = 900


class Site(Protocol):
    def sign_in(self, browser: OpenerDirector, user: int) -> None: ...

    def is_signed_in(self, browser: OpenerDirector, user: int) -> bool: ...

    def open_page(self, browser: OpenerDirector, number: int) -> None:
        """Opens a page that is not cached yet. Raises an exception if that fails."""


def start_process(command: list[str], at_end: ExitStack) -> None:
    process = subprocess.Popen(command, stdin=subprocess.DEVNULL)
    at_end.callback(process.wait)
    at_end.callback(process.kill)


class Django:
    def __init__(self, redis_url: str, installed: Path, at_end: ExitStack) -> None:
        [self._port] = free_ports(1)
        python = str(installed / "python/bin/python")
        start_process([python, "-B", str(HERE / "django_cache.py"), redis_url, str(self._port)], at_end)
        wait_until("Django listens", lambda: is_listening(self._port))

    def _get(self, browser: OpenerDirector, path: str) -> str:
        with browser.open(f"http://127.0.0.1:{self._port}/{path}", timeout=60) as response:
            return str(response.read().decode().strip())

    def sign_in(self, browser: OpenerDirector, user: int) -> None:
        self._get(browser, f"sign-in/{user}")

    def is_signed_in(self, browser: OpenerDirector, user: int) -> bool:
        return self._get(browser, "user") == str(user)

    def open_page(self, browser: OpenerDirector, number: int) -> None:
        if self._get(browser, f"page/{number}") != str(number):
            raise ValueError("another page")


class Store:
    """The app `cached`, whose database 0 is a cache."""

    def __init__(self, cluster: Cluster, connector_port: int) -> None:
        self.cluster = cluster
        self.password = cluster.add_app("cached")
        cluster.nodes[0].run("app", "set", "cached", "--cache-db", "0")
        self.url = f"redis://cached:{self.password}@127.0.0.1:{connector_port}"

    def read_info(self, node: Node, sections: str) -> dict[str, str]:
        host = node.address("REDIS").rpartition(":")[0]
        with socket.create_connection((host, node.port("REDIS")), timeout=60) as connection:
            connection.sendall(f"AUTH cached {self.password}\r\nINFO {sections}\r\nQUIT\r\n".encode())
            lines = connection.makefile().read().splitlines()
        return dict(line.split(":", 1) for line in lines if ":" in line)


def count_keys(info: dict[str, str]) -> int:
    """0 while there is no leader."""
    return int(info.get("db0", "keys=0").split(",")[0].removeprefix("keys="))


class Visitors:
    def __init__(self, site: Site) -> None:
        self._site = site
        self._pages = itertools.count()
        self.must_stop = threading.Event()
        self.results: Counter[str] = Counter()

    def visit(self, user: int) -> None:
        browser = build_opener(HTTPCookieProcessor())
        self._site.sign_in(browser, user)
        while not self.must_stop.is_set():
            try:
                self._site.open_page(browser, next(self._pages))
                result = "ok" if self._site.is_signed_in(browser, user) else "signed out"
            except (OSError, ValueError) as error:
                result = str(error)
            self.results[result] += 1


def watch_memory(store: Store, visits: list[Future[None]]) -> list[int]:
    """Kills the leader on the way. Returns the memory of the app, from the first eviction on."""
    leader = store.cluster.leader()
    follower = next(node for node in store.cluster.nodes if node is not leader)
    samples: list[int] = []
    keys = math.inf
    shares_evicted = 0.0
    deadline = time.monotonic() + TIMEOUT_SECS
    while shares_evicted < SHARES_WRITTEN and not any(visit.done() for visit in visits):
        if time.monotonic() > deadline:
            raise TimeoutError(f"only {shares_evicted:.1f} times the share was evicted")
        time.sleep(0.1)
        info = store.read_info(follower, "memory stats")
        # a node without a leader refuses new clients
        if int(info.get("evicted_keys", 0)) == 0:
            continue
        # counting reads all keys, which a debug build does slowly
        if len(samples) % SAMPLES_PER_COUNT == 0:
            keys = count_keys(store.read_info(follower, "keyspace")) or keys
        samples.append(int(info["used_memory"]))
        shares_evicted = int(info["evicted_keys"]) / keys
        if shares_evicted >= SHARES_BEFORE_CRASH and leader.process.poll() is None:
            leader.stop(signal.SIGKILL)
    return samples


def fill_cache(site: Site, store: Store) -> bool:
    """Returns whether every request has succeeded, and the memory has stayed level."""
    visitors = Visitors(site)
    with ThreadPoolExecutor(VISITORS) as threads:
        visits = [threads.submit(visitors.visit, user) for user in range(1, VISITORS + 1)]
        try:
            samples = watch_memory(store, visits)
        finally:
            visitors.must_stop.set()
        for visit in visits:
            visit.result()
    latecomer = build_opener(HTTPCookieProcessor())
    site.sign_in(latecomer, 1)
    can_sign_in = site.is_signed_in(latecomer, 1)
    lowest, highest = (100 * used / SHARE_BYTES for used in (min(samples), max(samples)))
    print(f"pages: {dict(visitors.results)}; a new sign-in works: {can_sign_in}")
    print(f"memory: {lowest:.0f} % to {highest:.0f} % of the share")
    return set(visitors.results) == {"ok"} and can_sign_in and lowest > 85 and highest < 105


def run_caches(binary: Path, installed: Path) -> bool:
    with ExitStack() as at_end:
        folder = Path(at_end.enter_context(tempfile.TemporaryDirectory(prefix="sojourn-libraries-")))
        settings = {"SOJOURN_SESSIONS_MEMORY_MAX": f"{2 * SHARE_BYTES >> 20}MiB"}
        cluster = Cluster(binary, folder, at_end, settings=settings)
        store = Store(cluster, cluster.start_connector(at_end))
        return fill_cache(Django(store.url, installed, at_end), store)
