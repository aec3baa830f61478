"""An app invalidates very many cached keys in one transaction, as django-redis's `delete_pattern` does."""

import socket
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

from apps.browser import Failed
from apps.resp import call
from nodes import TIMEOUT_SECS

from story.model.site import Symptom
from story.shop import Shop
from story.world import World

# They fit into the smallest share that an app has in the story. Most keys have expired, as in a real cache.
STORED_KEYS = 600
NAMED_KEYS = 12_000


def invalidate_in_bulk(world: World) -> None:
    shop = world.random.choice(world.shops)
    with world.traffic(), shop.reporting_failure():
        invalidate(shop)


def invalidate(shop: Shop) -> None:
    """A reader must see all old values until it sees none."""
    named = [f"bulk:{number}" for number in range(NAMED_KEYS)]
    stored = named[:: NAMED_KEYS // STORED_KEYS]
    call(shop.url, "MSET", *(word for key in stored for word in (key, "old")))
    counts = [call(shop.url, "EXISTS", *stored)]
    with ThreadPoolExecutor(1) as thread:
        deletion = thread.submit(delete_in_transaction, shop.url, named)
        while not deletion.done():
            counts.append(call(shop.url, "EXISTS", *stored))
        deleted = deletion.result()
    seen_before = counts.count(counts[0])
    is_atomic = counts == [counts[0]] * seen_before + [0] * (len(counts) - seen_before)
    left = call(shop.url, "EXISTS", *stored)
    if not is_atomic:
        shop.site.report(Symptom.STALE_PAGE, f"a reader has seen a part of a bulk invalidation: {set(counts)}")
    shop.site.expect(Symptom.LOST_PAGE, deleted, STORED_KEYS, "the keys that a bulk invalidation has found")
    shop.site.expect(Symptom.STALE_PAGE, left, 0, "the keys that it has left")


def delete_in_transaction(url: str, keys: list[str]) -> int:
    """Returns how many of them existed."""
    server = urlsplit(url)
    login = [f"AUTH {server.username} {server.password}"] if server.username and server.password else []
    queued = [*login, "MULTI", *(f"DEL {key}" for key in keys)]
    connection = socket.create_connection((server.hostname, server.port or 6379), TIMEOUT_SECS)
    with connection, connection.makefile("rb") as replies:
        connection.sendall("".join(f"{line}\r\n" for line in [*queued, "EXEC"]).encode())
        for line in queued:
            if not (reply := replies.readline()).startswith(b"+"):
                raise Failed(f"{line.split()[0]} gets {reply!r}")
        if (reply := replies.readline()) != f"*{len(keys)}\r\n".encode():
            raise Failed(f"EXEC gets {reply!r}")
        return sum(replies.readline() == b":1\r\n" for _ in keys)
