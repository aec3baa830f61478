"""Celery with Redis as its broker and result backend. Each request runs one task, and waits for its result.

The web app has no framework and no sessions, so that nearly all of the time is Celery's.
"""

import os
from collections.abc import Callable

from celery import Celery

app = Celery("bench", broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])


def format_answer(name: str, number: str) -> str:
    return f"{name} {number}"


task = app.task(format_answer)


def application(environ: dict[str, str], start_response: Callable[[str, list[tuple[str, str]]], object]) -> list[bytes]:
    _, route, argument = environ["PATH_INFO"].split("/")
    if route == "start":
        # waits until the worker is ready
        task.delay(argument, "0").get()
        start_response("200 OK", [("Set-Cookie", f"name={argument}")])
        return []
    name = environ["HTTP_COOKIE"].removeprefix("name=")
    answer: str = task.delay(name, argument).get()
    start_response("200 OK", [])
    return [answer.encode()]
