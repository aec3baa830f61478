"""A backup, and later its restore: docs/operate/backups.md. Without nodes, they use a dump of each Redis."""

import copy
import shutil
from functools import partial

from apps.resp import call

from story.allowances import RESTORED_JOB
from story.events.moves import start_redis
from story.events.operations import complete_upgrade
from story.events.revocations import expect_nobody_signed_in
from story.model.routes import Crowd
from story.model.sessions import Sessions
from story.shop import Shop
from story.world import World


def back_up(world: World) -> None:
    for shop in world.shops:
        crowd, sleeper = copy.deepcopy((shop.crowd, shop.sleeper))
        world.restorers[shop.name] = partial(put_back, shop, crowd, sleeper, shop.url, shop.jobs.recent())
        shop.back_up_sql()
        if shop.redis:
            call(shop.url, "SAVE")
            shutil.move(shop.launcher.folder / "dump.rdb", shop.launcher.folder / "backup.rdb")
    if world.cluster.nodes:
        world.random.choice(world.cluster.nodes).run("backup", str(world.cluster.folder / "story.backup"))


def put_back(shop: Shop, crowd: Crowd, sleeper: Sessions, url: str, waiting_jobs: list[str]) -> None:
    """The users come back with the cookies that they had at the backup, and the app with its password."""
    shop.crowd, shop.sleeper = crowd, sleeper
    shop.jobs.allow_repeats(waiting_jobs, RESTORED_JOB)
    shop.restore_sql()
    if shop.redis:
        shop.redis.kill()
        shutil.move(shop.launcher.folder / "backup.rdb", shop.launcher.folder / "dump.rdb")
        url = start_redis(shop)
    else:
        crowd.pages.forget_all()
    shop.start(url)


def restore(world: World) -> None:
    def stop(shop: Shop) -> None:
        shop.jobs.wait_for_all(shop.site)
        shop.stop()

    world.each(stop)
    dropped = [shop for shop in world.shops if not shop.redis and world.random.random() < 0.25]
    if world.cluster.nodes:
        restore_cluster(world, [f"--drop-sessions={shop.name}" for shop in dropped])
    world.each(lambda shop: world.restorers[shop.name]())
    for shop in dropped:
        expect_nobody_signed_in(shop)


def restore_cluster(world: World, flags: list[str]) -> None:
    """The connector keeps running."""
    cluster = world.cluster
    for node in cluster.nodes:
        node.stop()
        cluster.erase(node)
    first, *others = cluster.nodes
    data = first.environment["SOJOURN_DATA"]
    first.run("restore", str(cluster.folder / "story.backup"), "--data", data, "--keep-sessions", *flags)
    first.start()
    for node in others:
        node.start("--join", cluster.join_token())
    # the backup may be from before the upgrade
    complete_upgrade(world)
    world.expect_problems()
