"""The commands of Spring Session's indexed repository, sent by redis-py.

Each visitor gets a session and signs in, which changes its id. Every other one signs out. A listener must learn of new
and of deleted sessions, as Spring's listener container does.
"""

import sys
import time

import redis
from rounds import repeat, report, run_until_input_ends

NAME = "Spring Session"
MESSAGE_WAIT_SECS = 1
LIFETIME_MS = 1_800_000
SESSIONS = "spring:session:sessions:"
INDEX = "spring:session:index:principal:"

store = redis.Redis.from_url(sys.argv[1], decode_responses=True)
listener = store.pubsub(ignore_subscribe_messages=True)


def wait_for_message(channel, data):
    deadline = time.monotonic() + MESSAGE_WAIT_SECS
    while time.monotonic() < deadline:
        message = listener.get_message(timeout=MESSAGE_WAIT_SECS / 10)
        if message and message["channel"] == channel and message["data"] == data:
            return
    raise TimeoutError(f"no message in {channel.rpartition(':')[0]}")


def create(id, number):
    store.hset(SESSIONS + id, mapping={"creationTime": number, "maxInactiveInterval": LIFETIME_MS // 1000})
    store.sadd("spring:session:expirations:0", f"expires:{id}")
    store.append(f"{SESSIONS}expires:{id}", "")
    store.pexpire(f"{SESSIONS}expires:{id}", LIFETIME_MS)
    store.pexpire(SESSIONS + id, LIFETIME_MS + 300_000)
    channel = f"spring:session:event:0:created:{id}"
    store.publish(channel, id)
    wait_for_message(channel, id)


def sign_in(old_id, id, user):
    store.rename(SESSIONS + old_id, SESSIONS + id)
    store.rename(f"{SESSIONS}expires:{old_id}", f"{SESSIONS}expires:{id}")
    store.hset(SESSIONS + id, "sessionAttr:user", user)
    store.sadd(INDEX + user, id)


def sign_out(id, user):
    store.srem(INDEX + user, id)
    store.delete(f"{SESSIONS}expires:{id}")
    wait_for_message("__keyevent@0__:del", f"{SESSIONS}expires:{id}")


def keep_sessions():
    store.config_set("notify-keyspace-events", "Egx")
    listener.psubscribe("spring:session:event:0:created:*")
    listener.subscribe("__keyevent@0__:del", "__keyevent@0__:expired")
    # whether the visitor with each number is signed in
    visitors = {}

    def visit(number):
        create(f"visitor-{number}", number)
        sign_in(f"visitor-{number}", f"id-{number}", f"user-{number}")
        if number % 2:
            sign_out(f"id-{number}", f"user-{number}")
        visitors[number] = not number % 2

    repeat(NAME, visit)
    for number, is_signed_in in visitors.items():
        id = f"id-{number}"
        is_right = (
            store.hgetall(SESSIONS + id).get("sessionAttr:user") == f"user-{number}"
            and store.exists(f"{SESSIONS}expires:{id}") == is_signed_in
            and (id in store.smembers(f"{INDEX}user-{number}")) == is_signed_in
        )
        if not is_right:
            report("lost", NAME, f"visitor {number}")
    report("checked", NAME, len(visitors))


run_until_input_ends(keep_sessions)
