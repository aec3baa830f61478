"""Django's sessions and cache, and Channels with its default layer for Redis."""

import asyncio
import sys

import django
from django.conf import settings
from rounds import repeat, report, run_until_input_ends

URL = sys.argv[1]
MESSAGE_WAIT_SECS = 1

settings.configure(
    SECRET_KEY="a secret for this test",
    CACHES={
        "default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": URL, "KEY_PREFIX": "django"}
    },
)
django.setup()

from channels_redis.core import RedisChannelLayer
from django.contrib.sessions.backends.cache import SessionStore
from django.core.cache import cache


def keep_sessions():
    saved = {}

    def save(number):
        session = SessionStore()
        session["number"] = number
        session.save()
        saved[session.session_key] = number

    repeat("Django sessions", save)
    # not before: Django takes an error for an empty session
    for key, number in saved.items():
        if SessionStore(key).get("number") != number:
            report("lost", "Django sessions", f"session {number}")
    report("checked", "Django sessions", len(saved))


def fill_cache():
    cache.set("visits", 0, timeout=None)
    stored = {}
    counts = [0]

    def store(number):
        pages = {f"page-{number}": number, f"title-{number}": str(number)}
        cache.set_many(pages, timeout=3600)
        stored.update(pages)
        counts.append(cache.incr("visits"))
        if counts[-1] <= counts[-2]:
            report("lost", "Django cache", f"counts {counts[-1]} after {counts[-2]}")

    repeat("Django cache", store)
    found = cache.get_many(stored)
    for key, value in stored.items():
        if found.get(key) != value:
            report("lost", "Django cache", key)
    report("checked", "Django cache", len(stored))


def pass_messages():
    """One worker sends to a group, and a consumer of another worker waits. Channels delivers at most once."""
    loop = asyncio.new_event_loop()
    sender = RedisChannelLayer(hosts=[URL])
    receiver = RedisChannelLayer(hosts=[URL])
    channel = loop.run_until_complete(receiver.new_channel())
    # only once: the group must survive all failures
    loop.run_until_complete(receiver.group_add("chat", channel))

    async def receive(number):
        while (await receiver.receive(channel))["number"] != number:
            pass

    async def pass_message(number):
        arrival = asyncio.create_task(receive(number))
        try:
            await sender.group_send("chat", {"type": "chat.message", "number": number})
            await asyncio.wait([arrival], timeout=MESSAGE_WAIT_SECS)
            if not arrival.done():
                raise TimeoutError("the message has not arrived")
            arrival.result()
        finally:
            arrival.cancel()
            await asyncio.gather(arrival, return_exceptions=True)

    repeat("Channels", lambda number: loop.run_until_complete(pass_message(number)))
    report("checked", "Channels", 1)
    # the layer cleans up in tasks of its own
    for task in asyncio.all_tasks(loop):
        loop.run_until_complete(asyncio.wait([task]))


run_until_input_ends(keep_sessions, fill_cache, pass_messages)
