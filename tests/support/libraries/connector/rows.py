"""The faults that the apps must outlast, and what each row promises."""

import signal
import time
from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum, auto
from functools import partial
from pathlib import Path

from nodes import Node

from connector.deployment import Deployment


class Setup(Enum):
    ONE_NODE = auto()
    # three nodes, and the apps on the machine of the first
    BESIDE = auto()
    # three nodes, and the apps on a fourth machine
    ELSEWHERE = auto()
    # as BESIDE, but the nodes and the connector start with the old binary
    UPGRADE = auto()
    # three nodes, without network namespaces
    LOOPBACK = auto()


class Promise(Enum):
    # no request fails, nobody is signed out, and no request is slow
    UNNOTICED = auto()
    # the same, but requests may wait
    NO_FAILURE = auto()
    # no quorum is reachable for longer than the libraries wait; afterwards, all apps work without a restart
    RECOVERY = auto()


@dataclass
class Stage:
    deployment: Deployment
    new_binary: Path
    # waits until each visitor has had another answer
    wait_for_visitors: Callable[[], None]


Fault = Callable[[Stage], None]


@dataclass
class Row:
    name: str
    setup: Setup
    fault: Fault
    promise: Promise = Promise.UNNOTICED


def restart(stage: Stage, node: Node) -> None:
    node.stop()
    node.start()
    stage.wait_for_visitors()


def restart_each(stage: Stage) -> None:
    for node in stage.deployment.nodes:
        restart(stage, node)


def upgrade_each(stage: Stage) -> None:
    """The connector keeps running, as it does when its package is upgraded."""
    for node in stage.deployment.nodes:
        stage.deployment.install(stage.new_binary, node)
        restart(stage, node)


def crash(stage: Stage, down_secs: float = 5) -> None:
    node = stage.deployment.connector_node()
    node.stop(signal.SIGKILL)
    time.sleep(down_secs)
    node.start()


def hang(stage: Stage) -> None:
    node = stage.deployment.connector_node()
    node.freeze()
    time.sleep(10)
    node.thaw()


def cut_cluster_port(stage: Stage) -> None:
    with stage.deployment.cluster_port_cut(stage.deployment.connector_node()):
        time.sleep(10)


def silence_own_machine(stage: Stage, secs: float) -> None:
    with stage.deployment.silenced(stage.deployment.connector_node()):
        time.sleep(secs)


def silence_other_machine(stage: Stage) -> None:
    with stage.deployment.silenced(stage.deployment.nodes[-1]):
        time.sleep(10)


def three_times(fault: Fault) -> Fault:
    def repeat(stage: Stage) -> None:
        for _ in range(3):
            fault(stage)
            stage.wait_for_visitors()

    return repeat


def with_each_leader(fault: Fault) -> Fault:
    """Runs the fault twice: while the node beside the apps leads, and while the last node does."""

    def repeat(stage: Stage) -> None:
        first, _, last = stage.deployment.nodes
        for leader in (first, last):
            stage.deployment.move_leader(leader)
            stage.deployment.connector_node()
            fault(stage)
            stage.wait_for_visitors()

    return repeat


ROWS = [
    Row("single-restarts", Setup.ONE_NODE, three_times(restart_each), Promise.NO_FAILURE),
    Row("single-crash", Setup.ONE_NODE, crash, Promise.RECOVERY),
    Row("single-short-crashes", Setup.ONE_NODE, three_times(partial(crash, down_secs=1)), Promise.NO_FAILURE),
    Row("beside-restarts", Setup.BESIDE, restart_each),
    Row("beside-crash", Setup.BESIDE, with_each_leader(crash)),
    Row("beside-hang", Setup.BESIDE, with_each_leader(hang)),
    Row("beside-port-cut", Setup.BESIDE, with_each_leader(cut_cluster_port)),
    Row("beside-other-silent", Setup.BESIDE, with_each_leader(silence_other_machine)),
    Row("beside-cut-off", Setup.BESIDE, partial(silence_own_machine, secs=10), Promise.RECOVERY),
    Row("elsewhere-restarts", Setup.ELSEWHERE, restart_each),
    Row("elsewhere-crash", Setup.ELSEWHERE, crash),
    Row("elsewhere-silent", Setup.ELSEWHERE, partial(silence_own_machine, secs=20)),
    Row("upgrade", Setup.UPGRADE, upgrade_each),
]

# These run in .ci/run, also on slow machines, so they promise no times.
SHORT_ROWS = [
    Row("restarts", Setup.LOOPBACK, restart_each, Promise.NO_FAILURE),
    Row("crash", Setup.LOOPBACK, crash, Promise.NO_FAILURE),
    Row("hang", Setup.LOOPBACK, hang, Promise.NO_FAILURE),
]
