"""An app that opens a connection for each request and never retries, as PHP does."""

import sys

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry
from rounds import repeat, report, run_until_input_ends

NAME = "requests"
KEY = "shop:last-request"

saved = []


def handle_request(number):
    with redis.Redis.from_url(sys.argv[1], retry=Retry(NoBackoff(), 0)) as store:
        found = int(store.get(KEY) or -1)
        if saved and found < saved[-1]:
            report("lost", NAME, f"request {saved[-1]}")
        store.set(KEY, number)
        saved.append(number)


run_until_input_ends(lambda: repeat(NAME, handle_request, pause_secs=0))
report("checked", NAME, len(saved))
