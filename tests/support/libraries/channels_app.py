"""Django's Channels with its default layer for Redis."""

import asyncio
import sys

from channels_redis.core import RedisChannelLayer
from rounds import repeat, report, run_until_input_ends

URL = sys.argv[1]
MESSAGE_WAIT_SECS = 1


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

    repeat("messages", lambda number: loop.run_until_complete(pass_message(number)))
    report("checked", "messages", 1)
    # the layer cleans up in tasks of its own
    for task in asyncio.all_tasks(loop):
        loop.run_until_complete(asyncio.wait([task]))


run_until_input_ends(pass_messages)
