"""What goes wrong. While the connector reaches a quorum, users must not notice it."""

import time

from nodes import Node, move_leader

from story.world import World

# longer than redis-py and redis-rb wait
OUTAGE_SECS = 7
CRASHES_REPORTED = 3


def choose_victim(world: World) -> Node:
    """The node that the connector uses. The seed chooses whether a node beside the connector leads."""
    move_leader(world.cluster.nodes, world.random.choice([world.cluster.first, world.cluster.nodes[-1]]))
    return world.cluster.connector_node()


def other_than(node: Node, world: World) -> Node:
    return next(other for other in world.cluster.nodes if other is not node)


def start_after_crash(node: Node, world: World) -> None:
    """`status` reports repeated crashes until an orderly restart."""
    node.start()
    if world.cluster.kills_in_a_row[node] >= CRASHES_REPORTED:
        world.expect_problems("node_crashes", at=node)
        world.cluster.restart(node)


def crash_briefly(world: World) -> None:
    """The only node crashes, and its supervisor starts it at once."""
    with world.traffic():
        for _ in range(world.random.randint(1, CRASHES_REPORTED)):
            world.cluster.kill(world.cluster.first)
            start_after_crash(world.cluster.first, world)


def crash_for_long(world: World) -> None:
    node = world.cluster.first
    with world.outage():
        world.cluster.kill(node)
        world.expect_problems("no_answer")
        time.sleep(OUTAGE_SECS)
        start_after_crash(node, world)


def crash(world: World) -> None:
    node = choose_victim(world)
    with world.traffic() as let_fault_last:
        world.cluster.kill(node)
        world.expect_any_problem(at=other_than(node, world))
        let_fault_last()
        start_after_crash(node, world)
        world.cluster.connector_node()


def hang(world: World) -> None:
    node = choose_victim(world)
    with world.traffic() as let_fault_last:
        node.freeze()
        world.expect_any_problem(at=other_than(node, world))
        let_fault_last()
        node.thaw()
        world.cluster.connector_node()


def cut_cluster_port(world: World) -> None:
    node = choose_victim(world)
    with world.traffic() as let_fault_last:
        with world.cluster.cluster_port_cut(node):
            let_fault_last()
        world.cluster.connector_node()


def silence_other_machine(world: World) -> None:
    """It has the connector's node once the apps' machine has none."""
    node = choose_victim(world)
    if world.cluster.machines[node] is world.cluster.own_machine:
        node = world.cluster.nodes[-1]
    with world.traffic() as let_fault_last:
        with world.cluster.silenced(node):
            world.expect_any_problem(at=other_than(node, world))
            let_fault_last()
        world.cluster.connector_node()


def cut_off_apps(world: World) -> None:
    """The apps' machine is silent, so its node and its connector reach no quorum."""
    node = choose_victim(world)
    with world.outage(), world.cluster.silenced(node):
        world.expect_any_problem(at=node)
        time.sleep(OUTAGE_SECS)
