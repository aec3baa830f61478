"""What the operator does to the nodes, while users go on."""

from nodes import move_leader, wait_until

from story.shop import Shop
from story.world import World


def add_connector(world: World) -> None:
    """docs/integrate/redis-failover.md. Only systemd hands the port over without a gap."""
    cluster = world.cluster
    with world.outage():
        cluster.first.environment["SOJOURN_REDIS_LISTEN"] = ""
        cluster.restart(cluster.first)
        cluster.start_connector()


def grow(world: World) -> None:
    """docs/start/three-servers.md"""
    with world.traffic():
        for machine in world.cluster.servers[:2]:
            world.cluster.add_node(machine)
        world.expect_problems()


def restart_nodes(world: World) -> None:
    """docs/operate/upgrades.md"""
    with world.traffic():
        for node in world.cluster.nodes:
            world.cluster.install(node)
            world.cluster.restart(node)


def upgrade(world: World) -> None:
    """docs/operate/upgrades.md. The connector keeps running, as it does when its package is upgraded."""
    world.cluster.binary = world.new_binary
    restart_nodes(world)
    complete_upgrade(world)
    world.each(Shop.wait_until_indexed)
    world.each(begin_stream_queue)
    # a connection from before the upgrade may close once
    world.each(Shop.take_round)


def begin_stream_queue(shop: Shop) -> None:
    """Deploys the queue that the last release could not run."""
    if shop.library.has_stream_queue and not shop.uses_streams:
        shop.uses_streams = True
        shop.add_server(shop.url)
        shop.remove_oldest_server()
        shop.restart_worker()


def complete_upgrade(world: World) -> None:
    wait_until("`cluster upgrade` succeeds", lambda: world.cluster.first.accepts("cluster", "upgrade"))


def transfer_leadership(world: World) -> None:
    """docs/operate/clustering.md"""
    nodes, leader = world.cluster.nodes, world.cluster.leader()
    with world.traffic():
        move_leader(nodes, world.random.choice([node for node in nodes if node is not leader]))


def rebuild_machine(world: World) -> None:
    """docs/operate/scaling.md#rebuild-a-machine"""
    cluster = world.cluster
    node = world.random.choice(cluster.nodes)
    token = cluster.join_token()
    with world.traffic():
        cluster.kill(node)
        cluster.erase(node)
        node.start("--join", token)
        world.expect_problems()


def move_node_away(world: World) -> None:
    """docs/operate/scaling.md#start-the-new-machine-first. From now on, the apps' machine has no node."""
    cluster = world.cluster
    old = cluster.first
    with world.traffic():
        cluster.add_node(cluster.servers[2])
        wait_until("the node leaves", lambda: old.accepts("cluster", "leave"))
        old.stop()
        del cluster.machines[old]


def rotate_secret(world: World) -> None:
    """docs/operate/key-rotation.md#the-cluster-secret"""
    with world.traffic():
        world.random.choice(world.cluster.nodes).run("cluster", "rotate-secret")


def rotate_passwords(world: World) -> None:
    """docs/operate/key-rotation.md#app-secrets"""
    node = world.cluster.first

    def rotate(shop: Shop) -> None:
        replace_instances(shop, node.run("app", "rotate", shop.name, "--overlap"))
        node.run("app", "rotate", shop.name, "--finish")

    world.each(rotate)


def deploy(world: World) -> None:
    world.each(lambda shop: replace_instances(shop, shop.url))


def replace_instances(shop: Shop, url: str) -> None:
    """For one round, the old and the new server share the requests."""
    shop.add_server(url)
    shop.take_round()
    shop.remove_oldest_server()
    shop.restart_worker()
