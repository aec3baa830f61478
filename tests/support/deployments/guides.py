"""The guides for production lead to an app whose session survives a node. tests/manual and tests/slow run the rest."""

from __future__ import annotations

import shutil
import signal
import time
from functools import partial

from network import Host, Network
from nodes import wait_until
from reader import Block, Browser, Certificate, Reader, Server, read_blocks
from report import check, expect_equal
from shop import RECOVERY_SECS_MAX, basket_with, start_example

FAILOVER = "docs/integrate/redis-failover.md"
SESSION_STORE = "docs/start/session-store.md"
THREE_SERVERS = "docs/start/three-servers.md"
BESIDE_NODES = "On a server with a node"
SHOP_URL = "https://shop.example.com"


def check_guides(network: Network) -> None:
    check_session_store(network)
    check_three_servers(network)


def check_session_store(network: Network) -> None:
    addresses = {"server1": "10.0.0.7", "server2": "10.0.0.8", "server3": "10.0.0.9"}
    reader = Reader(network, {**addresses, "workstation": "10.0.0.22", "app": "10.0.0.21"})
    first, *others = servers = [reader.servers[name] for name in addresses]
    with check("guide for a session store: the basket survives a restart"):
        transcript = "\n".join(reader.follow(block) for block in read_blocks(SESSION_STORE))
        assert "Express" in transcript, transcript
        first.follow("systemctl restart sojourn")
        expect_equal(add_item(first.host), basket_with(2))
    with check("guide for a session store: the basket survives the step to three servers"):
        for step in ["1. Prepare the first server", "2. Join the new servers"]:
            for block in read_blocks(THREE_SERVERS, step):
                if block.options.get("needs") != "ssh":
                    reader.follow(block)
                    continue
                for other in others:
                    for file in ["shared.toml", "join-token"]:
                        shutil.copy(first.host.folder / file, other.host.folder)
        for block in read_blocks(FAILOVER, BESIDE_NODES):
            reader.follow(block)
        expect_equal(add_item(first.host), basket_with(3))
    for items, server in enumerate(servers, start=4):
        with check(f"guide for a session store: the basket survives a crash of the node on {server.host.name}"):
            wait_until("all is well", partial(server.host.accepts, "sojourn", "status"))
            server.stop_unit("sojourn", signal.SIGKILL)
            expect_equal(add_item(first.host), basket_with(items))
            server.start_unit("sojourn")
    check_server_without_node(reader, servers)
    for server in servers:
        server.stop_unit("sojourn-connect", signal.SIGTERM)
        server.stop_unit("sojourn", signal.SIGKILL)


def check_server_without_node(reader: Reader, nodes: list[Server]) -> None:
    app = reader.servers["app"]
    with check("guide for the connector: the shop runs on a server without a node"):
        wait_until("all is well", partial(nodes[0].host.accepts, "sojourn", "status"))
        for block in read_blocks(FAILOVER, "On a server without a node"):
            reader.follow(block)
        [start_shop] = [block for block in read_blocks(SESSION_STORE) if block.options.get("needs") == "npm"]
        reader.follow(Block({"on": "app"}, start_shop.script))
    # one of them is the leader, which the connector uses
    for items, node in enumerate(nodes, start=2):
        with check(f"guide for the connector: the basket survives when the machine {node.host.name} goes silent"):
            wait_until("all is well", partial(node.host.accepts, "sojourn", "status"))
            node.host.unplug()
            expect_equal(add_item(app.host), basket_with(items))
            node.host.plug_in()
    app.stop_unit("sojourn-connect", signal.SIGTERM)


def check_three_servers(network: Network) -> None:
    reader = Reader(network, {"server1": "10.0.0.17", "server2": "10.0.0.18", "server3": "10.0.0.19"})
    hosts = [server.host for server in reader.servers.values()]
    certificate = Certificate(network)
    browser = Browser(network.add_host("browser"), certificate)
    with check("guide for three servers: all servers show the same basket"):
        for server in reader.servers.values():
            server.host.write("etc/sojourn/sojourn.toml", certificate.server_settings(server.host))
            if server.host is not hosts[0]:
                server.host.write("etc/credstore/sojourn.join", hosts[0].run("sojourn", "cluster", "token"))
                server.follow("""printf '\\n[redis]\\nlisten = ""\\n' >> /etc/sojourn/sojourn.toml""")
            server.follow("apt install ./sojourn.deb")
        wait_until("all nodes vote", hosts[0].has_three_voters)
        reader.servers["server1"].add_staff("ada@example.com")
        for block in read_blocks(FAILOVER, BESIDE_NODES):
            reader.follow(block)
        route = ["--url", SHOP_URL, "--upstream", "http://127.0.0.1:4000", "--allow", "staff"]
        redis_url = hosts[0].run("sojourn", "app", "add", "shop", "--redis", *route)
        for host in hosts:
            host.environment.update(REDIS_URL=redis_url, SESSION_SECRET="a secret for this test")
            start_example(host)
        browser.sign_in(hosts[0].address, "ada@example.com")
        for host in hosts:
            wait_until(f"the app runs on {host.name}", partial(shows_basket, browser, host, 0))
        browser.submit(hosts[0].address, SHOP_URL)
        assert all(shows_basket(browser, host, 1) for host in hosts)
    for silent in hosts:
        with check(f"guide for three servers: the basket survives when {silent.name} goes silent"):
            wait_until("all is well", partial(silent.accepts, "sojourn", "status"))
            silent.unplug()
            deadline = time.monotonic() + RECOVERY_SECS_MAX
            for host in hosts:
                if host is not silent:
                    is_shown = partial(shows_basket, browser, host, 1)
                    wait_until(f"{host.name} shows the basket", is_shown, deadline - time.monotonic())
            silent.plug_in()
    for name, server in reader.servers.items():
        with check(f"guide for three servers: the app on {name} keeps its sessions while the node beside it is dead"):
            wait_until("all is well", partial(server.host.accepts, "sojourn", "status"))
            server.stop_unit("sojourn", signal.SIGKILL)
            for items in [1, 2]:
                expect_equal(add_item(server.host), basket_with(items))
            server.start_unit("sojourn")


def add_item(host: Host) -> str:
    """Returns the basket of the shop on this host."""
    curl = f"curl -fsS --max-time {RECOVERY_SECS_MAX} -b jar -c jar -X POST 127.0.0.1:4000"
    return host.run(*curl.split())


def shows_basket(browser: Browser, server: Host, items: int) -> bool:
    return basket_with(items) in browser.open(server.address, SHOP_URL)
