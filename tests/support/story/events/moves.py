"""The apps open on Redis, move to Sojourn, and go back."""

import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from apps.accounts import Accounts
from apps.browser import Failed
from machines import BRIDGE_HOST
from nodes import TIMEOUT_SECS, Node, wait_until

from story.allowances import (
    BOTH_SERVERS,
    CACHE_LEFT_BEHIND,
    LASTING_BAR,
    WARNED_BY_IMPORT,
)
from story.model.site import Symptom
from story.shop import SLEEPER, USERS, Shop
from story.world import World

ROUNDS_ON_BOTH_SERVERS = 2


@dataclass
class Ending:
    """How an import has ended."""

    status: int = 0
    output: str = ""

    def require(self, is_right: bool) -> None:
        if not is_right:
            raise Failed(f"the import ends with the status {self.status}: {self.output}")


def start_redis(shop: Shop) -> str:
    """Returns its URL. The nodes on other machines reach it too."""
    events = shop.site.random.choice(["KA", ""])
    options = ["--bind", "127.0.0.1", BRIDGE_HOST, "--protected-mode", "no", "--notify-keyspace-events", events]
    shop.redis = shop.launcher.start_redis(*options)
    return f"redis://{BRIDGE_HOST}:{shop.redis.port}"


def open_on_redis(world: World) -> None:
    def open_shop(shop: Shop) -> None:
        shop.start(start_redis(shop))
        shop.sign_in_sleeper()

    world.each(open_shop)


def move_in(world: World) -> None:
    """docs/integrate/redis-import.md. The seed chooses the steps for each app."""
    if not world.cluster.nodes:
        world.accounts = Accounts(world.cluster.add_node(world.cluster.own_machine), [*USERS, SLEEPER])

    def move(shop: Shop) -> None:
        node = shop.site.random.choice(world.cluster.nodes)
        url = node.run("app", "add", shop.name, "--redis")
        ways = [move_with_a_stop, move_without_a_pause, *([move_worker_first] if shop.library.queue else [])]
        way = move_with_a_stop if world.is_short else shop.site.random.choice(ways)
        way(shop, node, url)
        assert shop.redis
        shop.redis.kill()
        shop.redis = None
        if shop.site.random.random() < 0.5:
            node.run("import", "--finish", "--app", shop.name)

    world.each(move)


def move_with_a_stop(shop: Shop, node: Node, url: str) -> None:
    """The worker stops first, so that jobs wait during the move."""
    with following_import(shop, node) as ending:
        shop.stop_worker()
        shop.take_round()
        shop.stop()
    ending.require(ending.status == 0 and "warning" not in ending.output)
    if "all keys are copied" not in ending.output:
        # visitors under revoked IDs, who have gone to Redis with the export
        ending.require(shop.has_moved_out and "(0 skipped, 0 of the cache," in ending.output)
        shop.site.used_allowances[LASTING_BAR] += 1
    shop.start(url)
    name_cache(shop, node)


def move_without_a_pause(shop: Shop, node: Node, url: str) -> None:
    """The web servers move one by one, and the worker once it has emptied the queue in Redis."""
    name_cache(shop, node)
    with following_import(shop, node) as ending:
        shop.take_round()
        shop.jobs.allow_repeats(shop.jobs.recent(), BOTH_SERVERS)
        shop.add_server(url)
        with shop.guests(BOTH_SERVERS) as guests:
            for _ in range(ROUNDS_ON_BOTH_SERVERS):
                shop.take_round()
        shop.jobs.wait_for_all(shop.site, port=shop.remove_oldest_server())
        shop.restart_worker()
    # it cannot tell the IDs of finished jobs from a queue, and the manual says to ignore such a key
    lists_finished_jobs = shop.library.numbers_jobs or shop.uses_streams
    ending.require(ending.status == 0 or lists_finished_jobs)
    if not shop.library.worker:
        return
    excuses = []
    if "both servers at once" in ending.output:
        excuses.append(WARNED_BY_IMPORT)
    else:
        shop.site.report(Symptom.SILENT_IMPORT, ending.output)
    if excuses and shop.library.numbers_jobs:
        # Redis may have handed out the next numbers too, and the import has copied those jobs
        for _ in range(2 * ROUNDS_ON_BOTH_SERVERS):
            shop.jobs.add_in_bulk(shop.site)
            if shop.uses_streams:
                shop.jobs.add_awaited(shop.site)
        shop.jobs.allow_loss(shop.jobs.recent())
    with shop.allowing(CACHE_LEFT_BEHIND):
        shop.crowd.pages.check(shop.site)
        with shop.allowing(*excuses):
            guests.pages.check(shop.site)


def move_worker_first(shop: Shop, node: Node, url: str) -> None:
    """A mistake, which leaves jobs in Redis. The import fails and names the queue, and its hint loses none."""
    shop.jobs.wait_for_all(shop.site)
    shop.stop_worker()
    with shop.allowing(BOTH_SERVERS):
        shop.jobs.add(shop.site)
        with following_import(shop, node) as ending:
            shop.restart_worker(url)
            shop.jobs.wait_for_all(shop.site)
            shop.jobs.add(shop.site)
            shop.stop()
    ending.require(ending.status == 1 and f" in {shop.library.queue} (database 0)" in ending.output)
    shop.restart_worker()
    shop.jobs.wait_for_all(shop.site)
    shop.stop()
    node.run("import", shop.url, "--app", shop.name)
    shop.start(url)
    name_cache(shop, node)


def name_cache(shop: Shop, node: Node) -> None:
    if shop.library.cache:
        node.run("app", "set", shop.name, *shop.library.cache)


@contextmanager
def following_import(shop: Shop, node: Node) -> Iterator[Ending]:
    """Runs the block once all keys are copied, and then presses Ctrl-C."""
    (shop.launcher.folder / "import.log").write_text("")
    command = [str(node.binary), "import", shop.url, "--app", shop.name, "--follow"]
    program = shop.launcher.start("import", command, node.environment)
    wait_until("the import follows", lambda: "following changes" in program.log.read_text() or program.has_ended())
    ending = Ending()
    yield ending
    program.process.send_signal(signal.SIGINT)
    ending.status = program.process.wait(TIMEOUT_SECS)
    ending.output = program.log.read_text()


def move_out(world: World) -> None:
    """docs/integrate/redis-import.md#go-back-to-redis"""

    def move(shop: Shop) -> None:
        node = shop.site.random.choice(world.cluster.nodes)
        shop.stop()
        url = start_redis(shop)
        export = [str(node.binary), "export", "--app", shop.name]
        keys = subprocess.run(export, env=node.environment, capture_output=True, check=True).stdout
        subprocess.run(["redis-cli", "-u", url, "--pipe"], input=keys, capture_output=True, check=True)
        node.run("app", "remove", shop.name, "--delete-keys")
        shop.start(url)
        shop.has_moved_out = True
        shop.crowd.sessions.forget_revoked_ids(shop.site)
        shop.sleeper.forget_revoked_ids(shop.site)

    world.each(move)
