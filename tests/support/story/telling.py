"""Tells the story of one seed. It must run in the namespaces of `machines.isolate`."""

import itertools
import time
import traceback
from argparse import Namespace
from contextlib import ExitStack
from pathlib import Path
from random import Random

from apps.launcher import Launcher
from apps.library import LIBRARIES

from story.allowances import DISCONNECTED_WORKER, OLD_CONNECTOR, OVERLOAD, TIMEOUT
from story.cluster import Cluster
from story.model.site import Symptom
from story.plan import ON_REDIS, SHORT, Event, name_of, plan_long_story
from story.report import Report
from story.shop import Pace, Shop
from story.world import World

# mostly waiting, so that several seeds can share a small machine
CALM = Pace(during_round_secs=0.2, afterwards_secs=3)
BUSY = Pace(during_round_secs=0.2, afterwards_secs=0.2)
LIMIT_SECS = 2
TIMED_EVENTS = ("restart nodes", "upgrade", "crash", "hang", "cut cluster port", "silence other machine")
# below the ports that Linux gives to outgoing connections, and above those that `fetch` refuses, such as 4045
FIRST_PORT = 11000


def create_world(options: Namespace, seed: int, folder: Path) -> World:
    cluster = Cluster(options.last_release or options.binary, folder)
    launcher = Launcher(options.installed, folder, ExitStack(), itertools.count(FIRST_PORT).__next__)
    shops = []
    for name in options.apps:
        library = LIBRARIES[name]
        variant = library.variants[seed % len(library.variants)]
        shops.append(Shop(library, variant, launcher, BUSY if options.timed else CALM))
        if options.last_release:
            shops[-1].site.allowances.append(OLD_CONNECTOR)
            # until the upgrade, because the last release has none
            shops[-1].uses_streams = False
    return World(Random(seed), shops, cluster, options.binary, options.short)


def run_event(event: Event, world: World, is_timed: bool) -> None:
    """Afterwards, the users take the routes that they have not taken meanwhile, and all is compared with the model."""
    event(world)
    if (count := world.cluster.count_disconnected_subscribers()) > world.disconnected_subscribers:
        world.disconnected_subscribers = count
        for shop in world.shops:
            if shop.library.worker_subscribes:
                shop.jobs.allow_repeats(shop.jobs.recent(), DISCONNECTED_WORKER)
    if world.cluster.nodes:
        world.expect_problems()
    if world.accounts:
        world.accounts.check(world.cluster.first)
    is_limited = is_timed and name_of(event) in TIMED_EVENTS and len(world.cluster.nodes) > 1
    world.each(lambda shop: finish_event(shop, world, is_timed, is_limited))


def finish_event(shop: Shop, world: World, is_timed: bool, is_limited: bool) -> None:
    shop.wait_until_indexed()
    shop.check()
    if not shop.taken.issuperset(shop.possible_routes()):
        shop.take_round()
    world.expect_lockout_reported(shop)
    wait_secs = shop.site.take_longest_wait()
    if is_limited and wait_secs > LIMIT_SECS:
        shop.site.report(Symptom.SLOW_REQUEST, f"it took {wait_secs:.1f} s")
    if not is_timed and wait_secs >= shop.library.timeout_secs:
        shop.excuse_timeout(TIMEOUT)
    elif not is_timed and world.is_short and wait_secs >= LIMIT_SECS:
        shop.excuse_timeout(OVERLOAD)


def tell(options: Namespace, seed: int, folder: Path) -> bool:
    """Returns whether it has passed. It goes on after a finding, unless an event cannot be completed."""
    world = create_world(options, seed, folder)
    events = ON_REDIS if options.redis else SHORT if options.short else plan_long_story(world.random)
    report = Report(seed)
    started = time.monotonic()
    for number, event in enumerate(events, start=1):
        report.steps.append(f"{number} {name_of(event)}")
        print(f"{time.monotonic() - started:4.0f} s  {report.steps[-1]}")
        for shop in world.shops:
            # so that the same seed takes the same rounds, however long the earlier events took
            shop.site.random.seed(f"{seed} {number} {shop.name}")
        try:
            run_event(event, world, options.timed)
            if number == len(events):
                world.each(lambda shop: shop.jobs.wait_for_all(shop.site))
        except Exception:  # noqa: BLE001
            report.fail("the event is incomplete", traceback.format_exc(limit=-4))
            break
        finally:
            for shop in world.shops:
                report.record(name_of(event), shop)
    report.print_coverage(world.shops)
    report.print_allowances(world.shops)
    report.print_result()
    return not report.failures
