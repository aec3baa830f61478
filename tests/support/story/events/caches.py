"""The apps write more into their caches than fits: docs/integrate/redis-cache.md. The caches then stay full."""

import threading
from concurrent.futures import ThreadPoolExecutor

from apps.browser import Failed
from apps.resp import call

from story.allowances import EVICTION
from story.cluster import MEMORY_MAX_BYTES
from story.events.faults import start_after_crash
from story.model.pages import open_page
from story.model.site import Symptom, new_number
from story.shop import Shop
from story.world import World

SHARE_BYTES = MEMORY_MAX_BYTES // 100
PAGES_PER_SHARE = 20
PAGES_PER_SAMPLE = 5
# a library may compress the pages to half their size
SHARES_WRITTEN = 3
SHARES_OF_BUSIEST = 12


def fill_caches(world: World) -> None:
    """The leader crashes at the first eviction."""
    busiest = world.random.choice([shop for shop in world.shops if shop.library.cache] or world.shops)
    has_evicted = threading.Event()

    def fill(shop: Shop) -> None:
        if shop.library.cache:
            with shop.reporting_failure():
                fill_cache(
                    shop, SHARES_OF_BUSIEST if shop is busiest and not world.is_short else SHARES_WRITTEN, has_evicted
                )

    if not world.cluster.nodes:
        world.each(fill)
        return
    for shop in world.shops:
        world.cluster.first.run("app", "set", shop.name, "--share=1")
    leader = world.cluster.leader()
    with ThreadPoolExecutor(1) as thread:
        filling = thread.submit(world.each, fill)
        filling.add_done_callback(lambda _filling: has_evicted.set())
        has_evicted.wait()
        world.cluster.kill(leader)
        filling.result()
    start_after_crash(leader, world)


def fill_cache(shop: Shop, shares: int, has_evicted: threading.Event) -> None:
    levels: list[int] = []
    for _ in range(shares * PAGES_PER_SHARE // PAGES_PER_SAMPLE):
        for _ in range(PAGES_PER_SAMPLE):
            version = new_number()
            seen = open_page(shop.site, f"new-{version}", version, SHARE_BYTES // PAGES_PER_SHARE)
            shop.site.expect(Symptom.STALE_PAGE, seen, version, "the version of a new page")
        used = read_info(shop)["used_memory"]
        if levels or int(used) > 0.9 * SHARE_BYTES:
            levels.append(100 * int(used) // SHARE_BYTES)
            has_evicted.set()
    if not shop.redis:
        if not levels:
            raise Failed("the cache has never been full")
        if min(levels) < 85 or max(levels) > 105:
            shop.site.report(Symptom.WRONG_MEMORY, f"it uses {min(levels)} % to {max(levels)} % of the share")
        with shop.allowing(EVICTION):
            shop.crowd.pages.check(shop.site)


def read_info(shop: Shop) -> dict[str, str]:
    lines = str(call(shop.url, "INFO", "memory")).splitlines()
    return dict(line.split(":", 1) for line in lines if ":" in line)
