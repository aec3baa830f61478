"""What the apps in Python share."""

import os
import socket
from collections.abc import Mapping, MutableMapping
from pathlib import Path
from typing import Any

from redis import Redis

HOST = os.environ["HOST"]
PORT = int(os.environ["PORT"])
REDIS_URL = os.environ["REDIS_URL"]
HOUR_SECS = 3600

Query = Mapping[str, str]

redis = Redis.from_url(REDIS_URL)


class FirstAttemptFails(Exception):
    pass


def run_recipe(variable: str) -> dict[str, Any]:
    """Runs code from the manual, and returns its variables."""
    variables: dict[str, Any] = {"__name__": "recipe"}
    exec(os.environ[variable], variables)  # noqa: S102
    return variables


def session_page(page: str, session: MutableMapping[str, Any], user: object, query: Query) -> str:
    """The pages that only read or change the session. `/slow` blocks its thread."""
    match page:
        case "session":
            return f"{user or ''},{session.get('cart', 0)},{len(session.get('note', ''))}"
        case "cart":
            session["cart"] = session.get("cart", 0) + 1
            return str(session["cart"])
        case "large":
            session["note"] = "Leave it at the door. " * 100
        case "failed-form":
            session["old_input"] = dict(query.items())
            session["next"] = f"/{page}?user_id={query['user_id']}"
        case "slow":
            session["visits"] = session.get("visits", 0) + 1
            with socket.create_connection(("127.0.0.1", int(query["gate"]))) as gate:
                gate.recv(1)
        case _:
            raise LookupError(f"there is no page {page}")
    return ""


def lock(query: Query) -> str:
    is_acquired = redis.lock(f"lock:{query['name']}", HOUR_SECS).acquire(blocking=False, token=query["owner"])
    return "yes" if is_acquired else "no"


def unlock(query: Query) -> str:
    redis.lock(f"lock:{query['name']}").do_release(query["owner"])
    return ""


def limited(query: Query) -> str:
    key = f"limit:{query['client']}"
    count, _ = redis.pipeline().incr(key).expire(key, HOUR_SECS).execute()
    return "yes" if count <= 3 else "no"


def run_job(job: str) -> None:
    if job.startswith("flaky") and not Path(job).exists():
        Path(job).touch()
        raise FirstAttemptFails
    with open("runs", "a") as runs:
        print(job, file=runs)
