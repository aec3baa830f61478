"""The app's queue in RQ, with the settings of the manual."""

import signal
import time
from threading import Thread
from typing import Any

from rq import Queue, Retry, SimpleWorker
from rq.exceptions import StopRequested
from rq.job import Job
from rq.results import Result
from shop import run_job, run_recipe

# shorter than the recipe's `socket_timeout`
WAIT_SECS = 150
# the default would fill the smallest share of memory that an app has in the story
RESULT_TTL_SECS = 60
STOP_POLL_SECS = 1

queue = run_recipe("RQ_RECIPE")["queue"]


def run_and_return_id(name: str) -> str:
    run_job(name)
    return name


def add_awaited_jobs(names: list[str]) -> None:
    if len(names) == 1:
        jobs = [queue.enqueue(run_and_return_id, names[0], **options_of(names[0]))]
    else:
        jobs = queue.enqueue_many([Queue.prepare_data(run_and_return_id, [name], **options_of(name)) for name in names])
    for job in jobs:
        Thread(target=record_result, args=[job], daemon=True).start()


def options_of(name: str) -> dict[str, Any]:
    return {"result_ttl": RESULT_TTL_SECS, "retry": Retry(max=1) if name.startswith("flaky") else None}


def record_result(job: Job) -> None:
    try:
        result = wait_for_result(job)
    except Exception as error:  # noqa: BLE001
        result = repr(error)
    with open("results", "a") as results:
        results.write(f"{job.args[0]} {result}\n")


def wait_for_result(job: Job) -> str:
    """`latest_result` blocks only until the first attempt has a result, so the second one needs polling."""
    deadline = time.monotonic() + WAIT_SECS
    while result := job.latest_result(timeout=WAIT_SECS):
        if result.type == Result.Type.SUCCESSFUL or time.monotonic() > deadline:
            return str(result.return_value)
        time.sleep(0.1)
    raise TimeoutError("the job has no result")


class QueueThatStopsBetweenJobs(Queue):
    """RQ's own handler of SIGTERM drops a job that the worker has taken but not yet begun, also on Redis."""

    @classmethod
    def dequeue_any(cls, queues: list[Queue], _timeout: int | None, **options: Any) -> Any:
        if signal.SIGTERM in signal.sigpending():
            raise StopRequested
        return super().dequeue_any(queues, STOP_POLL_SECS, **options)


class Worker(SimpleWorker):
    """It does not fork, which would be unsafe beside Dramatiq's threads."""

    def unsubscribe(self) -> None:
        """With redis-py 8.2, RQ can wait a minute here for its subscriber thread. The exit ends that thread."""


def work_until_sigterm() -> None:
    """The caller must block that signal."""
    Worker([queue.name], connection=queue.connection, queue_class=QueueThatStopsBetweenJobs).work()
