"""Drops all packets of one server at a time, while visitors use Express and Django with each recipe of the manual.

tests/libraries starts this in new namespaces, with the binary, the installed libraries, an empty folder and the apps.
"""

import os
import sys
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from apps.visitors import Request, TickClock
from deployment import ClusterOnServers, WebApp
from machines import Server, create_network
from nodes import wait_until

from cluster import DNS_NAME, Route

LIMIT_SECS = 15
ROUTES = [Route.OWN_SERVER, Route.DNS, Route.HAPROXY, Route.SENTINEL]


@dataclass
class Pause:
    """The longest request of an app while a server was silent, or just after it returned."""

    app: WebApp
    was_leader: bool
    was_own_node: bool
    wall_secs: float
    tick_secs: float


def wait_for_all_visitors(apps: list[WebApp]) -> None:
    """Waits until each visitor has used their session again."""
    first_requests = {app: len(app.visitors.requests) for app in apps}
    for app, first in first_requests.items():
        wait_until(f"the visitors of {app.title} have returned", partial(app.visitors.have_all_returned, first))
    wait_for_answers([request for app in apps for request in app.visitors.open_requests()])


def wait_for_answers(requests: list[Request]) -> None:
    wait_until("these requests have ended", lambda: not any(request.is_open for request in requests))


def move_visitors_from(host: str, apps: list[WebApp]) -> None:
    """Requests to a silent server are lost with any store, so only the other servers are measured."""
    for app in apps:
        app.visitors.avoid(host)
    requests = [request for app in apps for request in app.visitors.open_requests() if request.address[0] == host]
    wait_for_answers(requests)


def silence(host: str, cluster: ClusterOnServers, apps: list[WebApp]) -> list[Pause]:
    move_visitors_from(host, apps)
    was_leader = cluster.leading_host() == host
    print(f"silencing {host}, a {'leader' if was_leader else 'follower'}; load {os.getloadavg()[0]:.1f}", flush=True)
    earlier = {app: len(app.visitors.requests) for app in apps}
    under_way = {app: app.visitors.open_requests() for app in apps}

    cluster.servers[host].silence()
    connected = [app for app in apps if host in app.own_hosts()]
    wait_for_all_visitors(apps)
    cluster.servers[host].connect()
    wait_until(f"{host} is ready", cluster.nodes_by_host[host].is_ready)
    for app in apps:
        app.visitors.avoid(None)
    # a command that was stuck in an old connection must not undo a later save
    wait_for_all_visitors(apps)

    pauses = []
    for app in apps:
        requests = under_way[app] + app.visitors.requests[earlier[app] :]
        wall_secs = max(request.wall_secs for request in requests)
        tick_secs = max(request.tick_secs for request in requests)
        pauses.append(Pause(app, was_leader, app in connected, wall_secs, tick_secs))
    return pauses


def silence_leaders(cluster: ClusterOnServers, apps: list[WebApp]) -> list[Pause]:
    """No client prefers the last server. DNS and Sentinel clients try the first one before the others."""
    first, _, last = cluster.servers
    pauses = []
    for host in (last, first):
        cluster.move_leader(host)
        wait_for_all_visitors(apps)
        pauses += silence(host, cluster, apps)
    return pauses


def silence_own_nodes(cluster: ClusterOnServers, apps: list[WebApp]) -> list[Pause]:
    """Prefers followers, because `silence_leaders` has covered the leader."""
    pauses: list[Pause] = []
    for app in apps:
        if any(pause.app is app and pause.was_own_node for pause in pauses):
            continue
        hosts = wait_until(f"{app.title} is connected", app.own_hosts)
        followers = hosts - {cluster.leading_host()}
        pauses += silence(min(followers or hosts), cluster, apps)
    return pauses


def longest(pauses: list[Pause]) -> str:
    return f"{max(pause.wall_secs for pause in pauses):.1f} s" if pauses else "-"


def report(apps: list[WebApp], pauses: list[Pause]) -> bool:
    """Prints the results, and returns whether all apps have passed."""
    print(f"{'app':34}{'requests':>9}{'failed':>8}{'pause: leader':>15}{'own node':>10}{'both at once':>14}")
    problems = []
    for app in apps:
        own = [pause for pause in pauses if pause.app is app]
        leader = longest([pause for pause in own if pause.was_leader and not pause.was_own_node])
        own_node = longest([pause for pause in own if pause.was_own_node and not pause.was_leader])
        both = longest([pause for pause in own if pause.was_own_node and pause.was_leader])
        failures = app.visitors.failures
        print(f"{app.title:34}{len(app.visitors.requests):9}{len(failures):8}{leader:>15}{own_node:>10}{both:>14}")
        problems += [f"{app.title}: {failure}" for failure in failures[:3]]
        if any(pause.tick_secs > LIMIT_SECS for pause in own):
            problems.append(f"{app.title}: a request took more than {LIMIT_SECS} s")
        if not any(pause.was_own_node for pause in own):
            problems.append(f"{app.title}: its own node was never silenced")
    print(*problems, sep="\n", flush=True)
    return not problems


def run_route(
    route: Route, names: list[str], servers: dict[str, Server], binary: Path, installed: Path, folder: Path
) -> bool:
    """Each route has its own cluster, with only the ports that its recipe opens."""
    print(f"-- {route.value}", flush=True)
    folder.mkdir()
    clock = TickClock()
    with ExitStack() as at_end:
        cluster = ClusterOnServers(binary, folder, at_end, servers, route)
        apps = [WebApp(name, route, cluster, installed, clock, at_end) for name in names]
        pauses: list[Pause] = []
        try:
            pauses += silence_leaders(cluster, apps)
            pauses += silence_own_nodes(cluster, apps)
        except TimeoutError as error:
            print(error)
            report(apps, pauses)
            return False
        return report(apps, pauses)


def main(binary: str, installed: str, folder: str, *names: str) -> int:
    servers = create_network(DNS_NAME, Path(folder))
    results = [
        run_route(route, list(names), servers, Path(binary), Path(installed), Path(folder, route.name))
        for route in ROUTES
        if route.name.lower() in os.environ.get("TEST_ROUTES", route.name.lower())
    ]
    return 0 if results and all(results) else 1


sys.exit(main(*sys.argv[1:]))
