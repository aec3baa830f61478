"""The pods of kubernetes.yaml get new IP addresses, while DNS still answers with the old ones.

A restarted pod reaches the others at once, but they reach it only once the cache has expired. If it is ready before
that, Kubernetes stops the next pod, and the remaining two cannot form a quorum.
"""

from __future__ import annotations

import itertools
import os
import signal
import time
from contextlib import nullcontext
from functools import partial

from image import OLD_BINARY
from kubernetes import Kubernetes
from network import Network
from nodes import wait_until
from report import check
from shop import Shop, ask_as_app

UPDATES = int(os.environ.get("TEST_UPDATES", "12"))
CACHE_SECS = float(os.environ.get("TEST_DNS_CACHE_SECS", "30"))
# lets the test ask each pod directly; `app add` still prints 127.0.0.1:3003
OWN_REDIS_PORT = {"SOJOURN_REDIS_LISTEN": "0.0.0.0:3003"}


def check_updates(network: Network, has_traffic: bool) -> None:
    cluster = Kubernetes(network, network.folder / "volumes")
    with check("the pods form a cluster"):
        cluster.overrides = OWN_REDIS_PORT
        cluster.create()
        url = cluster.host("sojourn-0").run("sojourn", "app", "add", "shop", "--redis")
        shop = Shop(cluster.start_connector(), url)
        shop.add_item()
    cluster.cache_secs = CACHE_SECS
    for update in range(1, UPDATES + 1):
        claim = f"rolling update {update} of {UPDATES} keeps the quorum, {'with' if has_traffic else 'without'} traffic"
        with check(claim), shop.in_use() if has_traffic else nullcontext():
            waits = [replace_pod(cluster, name, url, has_traffic) for name in reversed(cluster.nodes)]
            if not has_traffic:
                shop.add_item()
        print(f"        the pods were ready after {', '.join(f'{secs:.0f}' for secs in waits)} s")
    print(f"        {shop.items} requests, of which the slowest took {shop.longest_wait_secs:.1f} s")


def replace_pod(cluster: Kubernetes, name: str, url: str, has_traffic: bool) -> float:
    """Returns the seconds until the new pod was ready."""
    cluster.stop(name, signal.SIGTERM)
    # A read needs the quorum too. A write would leave the stopped pod behind, which alone keeps it from being ready.
    command, expected = ("SET key value", "+OK") if has_traffic else ("EXISTS missing", ":0")
    for other in cluster.pods:
        try:
            reply = ask_as_app(cluster.host(other).address, url, command)
        except OSError as error:
            reply = repr(error)
        assert reply == expected, f"while {name} is stopped, {other} answers `{command}` with: {reply}"
    began = time.monotonic()
    cluster.start(name)
    cluster.wait_until_ready(name)
    return time.monotonic() - began


def check_cold_starts(network: Network) -> None:
    """The nodes find each other by names that list all pods, and a connector finds them at their new addresses."""
    cluster = Kubernetes(network, network.folder / "volumes")
    with check("the pods form a cluster"):
        cluster.binary = OLD_BINARY or network.binary
        cluster.create()
        # the program before the update may not know connectors
        app_host = None if OLD_BINARY else cluster.start_connector()
    cluster.cache_secs = CACHE_SECS
    for number, order in enumerate(itertools.permutations(cluster.nodes)):
        with check(f"the whole cluster starts in the order {', '.join(order)}"):
            for name in cluster.nodes:
                cluster.stop(name, signal.SIGKILL)
            for name in order:
                cluster.binary = OLD_BINARY if OLD_BINARY and name == "sojourn-0" else network.binary
                cluster.start(name)
                wait_until(f"{name} has started", partial(cluster.pods[name].passes, "startupProbe"))
                if name == order[0]:
                    assert not cluster.pods[name].passes("readinessProbe"), "one of three nodes is ready"
            for name in order:
                cluster.wait_until_ready(name)
                cluster.host(name).run("sojourn", "user", "add", f"{name}.{number}@example.com")
            if app_host:
                wait_until("the connector reaches a node", partial(app_host.accepts, "sojourn", "connect", "--check"))
