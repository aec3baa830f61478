"""Which apps run on which routes, what happens to the nodes meanwhile, and how many rounds may fail."""

import math
import os
import signal
from collections.abc import Callable
from dataclasses import dataclass, field

from clients import SENTINEL_CLIENTS, wait_for_recovery
from manual import code_block, replace
from nodes import wait_until

from cluster import Route

RESTARTS = int(os.environ.get("TEST_RESTARTS", "12"))
KILLS = int(os.environ.get("TEST_KILLS", "30"))
FREEZES = int(os.environ.get("TEST_FREEZES", "10"))

HAPROXY = code_block("docs/reference/redis-direct.md", "listen redis")
# Operators have deployed these settings. They cut a stopping node's connections at its third failed check.
OLD_HAPROXY = replace(HAPROXY, {"option redispatch 1": "", "fall 6": "fall 3"})


@dataclass
class Phase:
    name: str
    count: int
    disturb: Callable


@dataclass
class Scenario:
    # the routes of each app; one instance runs on each
    apps: dict
    phases: list
    haproxy: str | None = None
    has_tls: bool = False
    # by app; for all others, no round may fail
    allowed_errors: dict = field(default_factory=dict)

    def uses(self, route):
        return any(route in routes for routes in self.apps.values())


def _restart(node, how, apps):
    node.stop(how)
    wait_for_recovery(apps)
    node.start()


def restart_next_node(cluster, apps, number):
    _restart(cluster.nodes[number % len(cluster.nodes)], signal.SIGTERM, apps)


def restart_leader(cluster, apps, _number):
    _restart(cluster.leader(), signal.SIGTERM, apps)


def kill_leader(cluster, apps, _number):
    _restart(cluster.leader(), signal.SIGKILL, apps)


def _move_leader_from_apps(cluster, number):
    """Returns a leader that is not the first node, to which the apps are connected."""
    first, *others = cluster.nodes

    def find_other_leader():
        leader = cluster.leader()
        if leader is not first:
            return leader
        first.hand_over(others[number % len(others)])
        return None

    return wait_until("another node leads", find_other_leader)


def kill_remote_leader(cluster, apps, number):
    leader = _move_leader_from_apps(cluster, number)
    wait_for_recovery(apps)
    _restart(leader, signal.SIGKILL, apps)


def freeze_remote_leader(cluster, apps, number):
    leader = _move_leader_from_apps(cluster, number)
    wait_for_recovery(apps)
    leader.freeze()
    cluster.leader(other_than=leader)
    wait_for_recovery(apps)
    leader.thaw()


def _on(routes, names):
    return dict.fromkeys(names, routes)


FRAMEWORKS = ["socket.io", "channels", "laravel", "symfony", "spring"]
SESSION_APPS = ["express-ioredis", "express-node-redis", "django-sessions"]
BUSY_APPS = [*SESSION_APPS, "ioredis"]
ON_ALL_ROUTES = {**_on([Route.HAPROXY, Route.DNS, Route.SENTINEL], BUSY_APPS), "short-connections": [Route.HAPROXY]}
QUEUES = ["celery", "laravel-queue", "sidekiq", "bull"]
ROLLING_RESTARTS = [Phase("restarts", RESTARTS, restart_next_node)]
KILLS_AND_RESTARTS = [Phase("kills", 2, kill_leader), Phase("restarts", 3, restart_next_node)]

# Each has its own cluster, because health checks and the Sentinel port change how a node stops.
SCENARIOS = {
    "recovery": Scenario(
        _on([Route.HAPROXY], FRAMEWORKS),
        KILLS_AND_RESTARTS,
        HAPROXY,
        allowed_errors=dict.fromkeys(FRAMEWORKS, math.inf),
    ),
    "sentinel": Scenario(
        _on([Route.SENTINEL], SENTINEL_CLIENTS),
        KILLS_AND_RESTARTS,
        allowed_errors=dict.fromkeys(SENTINEL_CLIENTS, math.inf),
    ),
    "restarts": Scenario(ON_ALL_ROUTES, ROLLING_RESTARTS, HAPROXY),
    "tls": Scenario(ON_ALL_ROUTES, ROLLING_RESTARTS, HAPROXY, has_tls=True),
    "no-haproxy": Scenario(_on([Route.DNS, Route.SENTINEL], BUSY_APPS), ROLLING_RESTARTS),
    "old-haproxy": Scenario(
        # without the counters of ioredis, which repeats a command that HAProxy has cut
        _on([Route.HAPROXY], [*SESSION_APPS, "short-connections"]),
        ROLLING_RESTARTS,
        OLD_HAPROXY,
        # HAProxy can cut the request that is under way. More fail if the node refuses connections too early.
        allowed_errors={"short-connections": RESTARTS},
    ),
    "crashes": Scenario(
        _on([Route.FIRST_NODE], ["writers", *QUEUES]),
        [Phase("kills", KILLS, kill_remote_leader), Phase("freezes", FREEZES, freeze_remote_leader)],
    ),
    "queues": Scenario(
        _on([Route.HAPROXY], QUEUES),
        ROLLING_RESTARTS,
        HAPROXY,
        # these do not retry after LOADING, and their next command can meet the closing connection
        allowed_errors=dict.fromkeys(["laravel-queue", "sidekiq", "bull"], 2 * RESTARTS),
    ),
    # on one machine, the connector uses the leader
    "moving-queues": Scenario(
        _on([Route.CONNECTOR], ["writers", *QUEUES, "dramatiq", "huey", "arq", "bee-queue"]),
        [Phase("restarts", RESTARTS, restart_leader), Phase("kills", KILLS * 2 // 3, kill_leader)],
    ),
    "moving-pubsub": Scenario(
        _on([Route.CONNECTOR], ["socket.io-broadcasts"]),
        [Phase("restarts", RESTARTS, restart_leader), Phase("kills", KILLS // 3, kill_leader)],
    ),
}
