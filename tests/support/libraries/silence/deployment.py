"""A node on each server, and apps that reach the nodes with the recipes of the manual."""

from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from urllib.parse import urlsplit

from apps.launcher import Launcher
from apps.library import LIBRARIES
from apps.visitors import Address, TickClock, Visitors
from clients import APPS
from machines import HOSTS, Server, connected_hosts
from nodes import Node, free_ports, move_leader
from scenarios import HAPROXY

from cluster import Cluster, Route


class ClusterOnServers(Cluster):
    hosts = HOSTS

    def __init__(self, binary: Path, folder: Path, at_end: ExitStack, servers: dict[str, Server], route: Route) -> None:
        self.servers = servers
        self._has_remote_apps = route != Route.OWN_SERVER
        super().__init__(binary, folder, at_end, has_sentinel=route == Route.SENTINEL)
        self.nodes_by_host: dict[str, Node] = dict(zip(servers, self.nodes))
        self.printed_url: str = self.nodes[0].run("app", "add", "shop", "--redis")

    def _new_node(self, program: Path, host: str, settings: dict[str, str]) -> Node:
        script = self.servers[host].wrap(program, self.folder / f"sojourn-{host}")
        node: Node = super()._new_node(script, host, settings)
        if not self._has_remote_apps:
            del node.environment["SOJOURN_REDIS_LISTEN"]
        return node

    def leading_host(self) -> str:
        leader = self.leader()
        return next(host for host, node in self.nodes_by_host.items() if node is leader)

    def move_leader(self, host: str) -> None:
        move_leader(self.nodes, self.nodes_by_host[host])


class WebApp:
    """An app with its visitors. It runs beside the test, or for `Route.OWN_SERVER` on each server."""

    def __init__(
        self, name: str, route: Route, cluster: ClusterOnServers, installed: Path, clock: TickClock, at_end: ExitStack
    ) -> None:
        self.title = f"{name} ({route.value})"
        self.route = route
        self._cluster = cluster
        self._at_end = at_end
        self._library = LIBRARIES[APPS[name].arguments[-1]]
        self._launcher = Launcher(installed, cluster.folder, at_end)
        password = urlsplit(cluster.printed_url).password or ""
        # the process whose connections lead to the nodes: the app's HAProxy, or else the app
        self._client_pid: int | None = None
        self._url = self._prepare_route(password)
        self._recipe = APPS[name].recipe(cluster, route)
        if route == Route.OWN_SERVER:
            addresses = [self._start(server.wrapper, host) for host, server in cluster.servers.items()]
        else:
            addresses = [self._start([], "127.0.0.1")]
        self.visitors = Visitors(addresses, clock)
        at_end.callback(self.visitors.stop)

    def _prepare_route(self, password: str) -> str:
        """Returns the app's URL."""
        if self.route == Route.OWN_SERVER:
            return self._cluster.printed_url
        if self.route == Route.HAPROXY:
            [port] = free_ports(1)
            self._client_pid = self._cluster.start_balancer(HAPROXY, port, self._at_end).pid
            return f"redis://shop:{password}@127.0.0.1:{port}"
        return str(self._cluster.url(self.route, "shop", password))

    def _start(self, wrapper: list[str], host: str) -> Address:
        launcher = replace(self._launcher.inside(f"{self._library.name}-{host}"), wrapper=wrapper)
        server = launcher.start_server(
            self._library, self._url, HOST=host, ONLY_SESSIONS="1", SESSION_RECIPE=self._recipe
        )
        self._client_pid = self._client_pid or server.process.pid
        return host, server.port

    def own_hosts(self) -> set[str]:
        """The servers whose nodes the app is connected to."""
        if self.route == Route.OWN_SERVER:
            return set(self._cluster.servers)
        assert self._client_pid
        return connected_hosts(self._client_pid, self._cluster.ports["redis"])
