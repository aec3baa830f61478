"""A producer or a worker: job_queue.py brpop|celery producer|worker. Each appends to files in its working directory.

The producer reads the numbers of jobs from its input, and writes each to `accepted` once the queue has taken it.
The worker writes it to `done`. Both write their exceptions to `errors`, and repeat no command.
"""

import os
import sys
import time
from collections.abc import Callable
from typing import Any

import redis

# so that a batch of jobs lasts long enough for a kill to fall into it
PAUSE_SECS = 0.005


def append(file_name: str, line: object) -> None:
    with open(file_name, "a") as file:
        print(line, file=file)


def run_job(number: int) -> None:
    append("done", number)


def produce(enqueue: Callable[[int], object]) -> None:
    for number in map(int, sys.stdin):
        try:
            enqueue(number)
            append("accepted", number)
        except Exception as error:  # noqa: BLE001
            append("errors", f"producer: {error!r}")
        time.sleep(PAUSE_SECS)


def run_brpop(role: str) -> None:
    client = redis.from_url(os.environ["REDIS_URL"])
    if role == "producer":
        produce(lambda number: client.lpush("jobs", number))
        return
    while True:
        try:
            if popped := client.brpop("jobs", timeout=1):
                _queue, number = popped
                run_job(int(number))
        except redis.RedisError as error:
            append("errors", f"worker: {error!r}")


def run_celery(role: str) -> None:
    recipe: dict[str, Any] = {}
    exec(os.environ["RECIPE"], recipe)  # noqa: S102
    app = recipe["app"]
    task = app.task(name="run_job")(run_job)
    if role == "producer":
        produce(task.delay)
    else:
        app.worker_main(["worker", "--concurrency=2", "--hostname=worker@localhost"])


{"brpop": run_brpop, "celery": run_celery}[sys.argv[1]](sys.argv[2])
