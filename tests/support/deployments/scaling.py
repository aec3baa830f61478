"""The pods of kubernetes.yaml are rebuilt and scaled as the manual says, while an app uses them through its connector."""

from __future__ import annotations

import json
import shlex
import shutil
import signal

from containers import ADD_APP, wait_for_more_items
from kubernetes import Kubernetes
from network import Network
from nodes import wait_until
from reader import Block, read_blocks
from report import check, expect_equal
from shop import Shop

REBUILDS = 2


def check_scaling(network: Network) -> None:
    cluster = Kubernetes(network, network.folder / "volumes")
    with check("an app keeps its sessions in three pods"):
        cluster.create()
        first = cluster.host("sojourn-0")
        shop = Shop(cluster.start_connector(), first.run(*ADD_APP))
        shop.add_item()
        cluster.store_join_token(first.run("sojourn", "cluster", "token", "--uses", str(3 * REBUILDS)))
    for name in cluster.nodes * REBUILDS:
        with check(f"{name} loses its volume, and is ready only with its old seat"), shop.in_use():
            cluster.stop(name, signal.SIGKILL)
            shutil.rmtree(cluster.volume(name))
            cluster.start(name)
            cluster.wait_until_ready(name)
            expect_equal(list_roles(cluster, name), ["leader", "voter", "voter"])
    up, down = read_blocks("docs/operate/containers.md", "Scale in Kubernetes")
    for block, size in [(up, 5), (down, 3), (up, 5)]:
        with check(f"the manual's steps lead to {size} voters"), shop.in_use():
            follow(cluster, block)
            wait_for_voters(cluster, size)
        with check(f"each of the {size} pods restarts, and no request fails"), shop.in_use():
            for name in sorted(cluster.pods):
                cluster.stop(name, signal.SIGTERM)
                wait_for_more_items(shop)
                cluster.start(name)
                cluster.wait_until_ready(name)
    with check("a pod that had left says where its old data is"):
        (folder,) = cluster.volume("sojourn-4").glob("node/removed-*")
        assert str(folder) in cluster.host("sojourn-4").log.read_text()
    print(f"        {shop.items} requests, of which the slowest took {shop.longest_wait_secs:.1f} s")


def follow(cluster: Kubernetes, block: Block) -> None:
    """Does what kubectl would do for each line."""
    output = ""
    for line in block.script.splitlines():
        words = shlex.split(line.removesuffix("|"))
        if words[1] == "exec":
            output = cluster.host(words[2]).run(*words[4:])
        elif words[1:5] == ["create", "secret", "generic", "sojourn-join"]:
            cluster.store_join_token(output)
        elif words[1:4] == ["scale", "statefulset/sojourn", "--replicas"]:
            cluster.scale(int(words[4]))
        else:
            expect_equal(words, ["kubectl", "apply", "-f", "-"])


def list_roles(cluster: Kubernetes, pod: str) -> list[str]:
    members = json.loads(cluster.host(pod).run("sojourn", "cluster", "status", "--json"))
    return sorted(member["role"] for member in members)


def wait_for_voters(cluster: Kubernetes, size: int) -> None:
    expect_equal(len(cluster.pods), size)
    for name in cluster.pods:
        cluster.wait_until_ready(name)
    wait_until("all pods vote", lambda: list_roles(cluster, "sojourn-0") == ["leader"] + ["voter"] * (size - 1))
