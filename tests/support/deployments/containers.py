"""The clusters of compose.yaml and kubernetes.yaml keep an app's sessions through the connector, and only there.

The settings, names, ports and probes come from the files. Only a real engine can show that it accepts the files, and
that its DNS and its Services behave as compose.py and kubernetes.py assume.
"""

from __future__ import annotations

import signal
from pathlib import Path

from compose import Compose
from image import OLD_BINARY
from kubernetes import Kubernetes
from network import ROOT, Host, Network
from nodes import wait_until
from report import check, expect_equal
from shop import Shop, accepts_connections, ask_redis_on

ADD_APP = ("sojourn", "app", "add", "shop", "--redis")
VISITOR = ROOT / "tests/slow/process/service/visitor.pl"
# what the files of release 0.4 set
OWN_REDIS_PORT = {"SOJOURN_REDIS_LISTEN": "0.0.0.0:6379", "SOJOURN_REDIS_ADVERTISE": "sojourn-redis:6379"}


def check_compose(network: Network) -> None:
    check_new_cluster("compose.yaml", Compose(network, network.folder / "new"))
    check_update("compose.yaml", Compose(network, network.folder / "existing"))


def check_kubernetes(network: Network) -> None:
    check_new_cluster("kubernetes.yaml", Kubernetes(network, network.folder / "new"))
    check_update("kubernetes.yaml", Kubernetes(network, network.folder / "existing"))


def check_new_cluster(file: str, cluster: Compose | Kubernetes) -> None:
    with check(f"{file}: before the first app, nothing is served without a password"):
        cluster.create()
        app_host = cluster.start_connector()
        expect_password_is_needed(cluster, app_host)
    with check(f"{file}: an app connects with the URL that `app add` prints"):
        url = cluster.host(cluster.nodes[0]).run(*ADD_APP)
        expect_equal(url.rpartition("@")[2], cluster.address_for_apps)
        shop = Shop(app_host, url)
        shop.add_item()
        expect_password_is_needed(cluster, app_host)
    check_loss_of_each_node(file, cluster, shop, signal.SIGKILL)
    if isinstance(cluster, Compose):
        check_replaced_connectors(cluster, app_host, url)
    with check(f"{file}: after the last app is removed, nothing is served without a password"):
        shop.stop()
        cluster.host(cluster.nodes[0]).run("sojourn", "app", "remove", "shop")
        expect_password_is_needed(cluster, app_host)
    cluster.stop_connector()
    for name in cluster.nodes:
        cluster.stop(name, signal.SIGKILL)


def check_loss_of_each_node(file: str, cluster: Compose | Kubernetes, shop: Shop, how: signal.Signals) -> None:
    """One of them is the connector's node. Each comes back with another IP address."""
    for name in cluster.nodes:
        with check(f"{file}: the app loses no session and no request when {name} gets {how.name}"), shop.in_use():
            cluster.stop(name, how)
            wait_for_more_items(shop)
            cluster.start(name)
            cluster.wait_until_ready(name)
    print(f"        {shop.items} requests, of which the slowest took {shop.longest_wait_secs:.1f} s")


def check_replaced_connectors(cluster: Compose, app_host: Host, url: str) -> None:
    with check("compose.yaml: no visit fails while the connectors are replaced one at a time"):
        visits = app_host.write("visits", "")
        visitor = app_host.start("sh", "-c", 'exec perl "$1" "$2" > ~/visits', "sh", str(VISITOR), url)
        for name in cluster.connectors:
            wait_for_more_visits(visits)
            cluster.stop(name, signal.SIGTERM)
            wait_for_more_visits(visits)
            cluster.start(name)
            cluster.wait_until_ready(name)
        visitor.terminate()
        visitor.wait()
        expect_equal([line for line in visits.read_text().split() if not line.startswith(":")], [])


def wait_for_more_visits(visits: Path) -> None:
    goal = visits.read_text().count(":") + 10
    wait_until("visits are counted", lambda: visits.read_text().count(":") >= goal)


def check_update(file: str, cluster: Compose | Kubernetes) -> None:
    """Follows the upgrade notes, from nodes with a Redis port of their own."""
    with check(f"{file}: a cluster whose nodes have a Redis port is upgraded node by node"):
        cluster.binary = OLD_BINARY or cluster.network.binary
        cluster.overrides = OWN_REDIS_PORT
        cluster.create()
        url = cluster.host(cluster.nodes[0]).run(*ADD_APP).replace("sojourn-redis:6379", cluster.address_for_apps)
        cluster.binary = cluster.network.binary
        for name in reversed(cluster.nodes):
            cluster.stop(name, signal.SIGTERM)
            cluster.start(name)
            cluster.wait_until_ready(name)
        first = cluster.host(cluster.nodes[0])
        wait_until("the upgrade is complete", lambda: first.accepts("sojourn", "cluster", "upgrade"))
    with check(f"{file}: its app connects through the connector, with the same password"):
        cluster.overrides = {}
        shop = Shop(cluster.start_connector(), url)
        shop.add_item()
    check_loss_of_each_node(f"{file}, applied to that cluster", cluster, shop, signal.SIGTERM)
    with check(f"{file}: its nodes then have no Redis port"):
        expect_password_is_needed(cluster, shop.host)


def expect_password_is_needed(cluster: Compose | Kubernetes, app_host: Host) -> None:
    for command in ["GET key", "SET key value"]:
        expect_equal(ask_redis_on(app_host, cluster.address_for_apps, command), "-NOAUTH Authentication required.")
    for name in cluster.nodes:
        for port in [3003, 6379]:
            assert not accepts_connections(cluster.host(name).address, port), f"{name} has opened port {port}"


def wait_for_more_items(shop: Shop) -> None:
    # the first may have been under way, and the second shows that it was saved
    goal = shop.items + 3
    wait_until("the app answers", lambda: shop.items >= goal or shop.has_failed)
