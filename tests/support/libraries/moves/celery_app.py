"""A Celery app for the scenario `moves`. As a program, it is the web server, and adds jobs until its input ends."""

import os
import select
import sys

from celery import Celery

app = Celery("shop", broker=os.environ["REDIS_URL"])


@app.task(name="record")
def record(name: str) -> None:
    with open("ran", "a") as file:
        print(name, file=file)


def add_jobs(server: str) -> None:
    number = 0
    # it slows down, so that a worker that starts late on a busy machine can catch up
    while not select.select([sys.stdin], [], [], 0.05 + number / 500)[0]:
        number += 1
        record.apply_async([f"{server}-{number}"], countdown=1 if number % 10 == 0 else None)
        with open("accepted", "a") as file:
            print(f"{server}-{number}", file=file)


if __name__ == "__main__":
    add_jobs(sys.argv[1])
