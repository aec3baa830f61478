"""Clients that never pause and never retry. Each of their writes must succeed, and take effect once."""

import sys
from collections import Counter

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry
from rounds import repeat, report, run_until_input_ends

QUEUE = "shop:jobs"
SESSION_BYTES = 4096
# with three commands for each, a pipeline is longer than the 128 commands that a node forwards together
SESSIONS_PER_PIPELINE = 50

store = redis.Redis.from_url(sys.argv[1], retry=Retry(NoBackoff(), 0), socket_timeout=None)
pushed = []
popped = []


def increment(key, _number):
    return [store.incr(key)]


def increment_between_sessions(key, number):
    session = str(number).zfill(SESSION_BYTES).encode()
    pipeline = store.pipeline(transaction=False)
    for visitor in range(SESSIONS_PER_PIPELINE):
        pipeline.set(f"{key}:{visitor}", session).get(f"{key}:{visitor}").incr(key)
    replies = pipeline.execute()
    if set(replies[1::3]) != {session}:
        report("lost", "pipeline", f"a session of round {number}")
    return replies[2::3]


def count(name, send):
    """`send` returns the replies of its INCRs."""
    key = f"shop:{name}"
    replies = []
    repeat(name, lambda number: replies.extend(send(key, number)), pause_secs=0)
    stored = int(store.get(key))
    if replies != list(range(1, stored + 1)):
        report("lost", name, f"the {len(replies)} acknowledged INCRs do not count from 1 to {stored}")
    report("checked", name, len(replies))


def push(number):
    store.lpush(QUEUE, number)
    pushed.append(number)


def pop(_number):
    if reply := store.brpop(QUEUE, timeout=1):
        _queue, job = reply
        popped.append(int(job))


def check_jobs():
    while store.llen(QUEUE):
        pop(0)
    for job in Counter(pushed) - Counter(popped):
        report("lost", "BRPOP", f"job {job} was never popped")
    for job in Counter(popped) - Counter(pushed):
        report("lost", "BRPOP", f"job {job} was popped more often than pushed")
    report("checked", "LPUSH", len(pushed))
    report("checked", "BRPOP", len(popped))


run_until_input_ends(
    lambda: count("INCR", increment),
    lambda: count("pipeline", increment_between_sessions),
    lambda: repeat("LPUSH", push, pause_secs=0),
    # two consumers outrun the producer, so they often block
    lambda: repeat("BRPOP", pop, pause_secs=0),
    lambda: repeat("BRPOP", pop, pause_secs=0),
)
check_jobs()
