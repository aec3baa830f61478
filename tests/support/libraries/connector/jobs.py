"""A producer and a worker use one connector, whose node is killed again and again. Counts lost and repeated jobs."""

import os
import signal
import subprocess
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack, suppress
from functools import partial
from typing import Literal

from manual import code_block
from nodes import wait_until

from connector.deployment import Deployment
from connector.web_apps import PROGRAMS, Installation

KILLS = int(os.environ.get("TEST_KILLS", "20"))
JOBS_PER_KILL = 250
# after so long without any job, the missing ones are lost; Celery would deliver an unacknowledged one after an hour
PATIENCE_SECS = 60
HEADINGS = f"{'worker':10}{'kills':>7}{'jobs':>7}{'refused':>9}{'lost':>6}{'repeated':>10}{'errors':>8}{'load':>6}"

Library = Literal["brpop", "celery"]


class Queue:
    """The two processes of programs/job_queue.py. They are killed when `at_end` closes."""

    def __init__(self, library: Library, deployment: Deployment, installation: Installation, at_end: ExitStack) -> None:
        self.sent = 0
        self._folder = deployment.folder / library
        self._folder.mkdir()
        self._at_end = at_end
        self._command = [str(installation.python), "-B", str(PROGRAMS / "job_queue.py"), library]
        self._environment = {
            "REDIS_URL": deployment.add_app(library),
            "RECIPE": code_block("docs/integrate/redis-queues.md", "Celery("),
        }
        self._start("worker")
        self._producer = self._start("producer")

    def _start(self, role: str) -> subprocess.Popen[str]:
        with (self._folder / f"{role}.log").open("wb") as log:
            process = subprocess.Popen(
                [*self._command, role],
                cwd=self._folder,
                env=self._environment,
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=log,
                text=True,
                start_new_session=True,
            )
        self._at_end.callback(process.wait)
        self._at_end.callback(kill_group, process.pid)
        return process

    def send_batch(self) -> None:
        assert self._producer.stdin
        print(*range(self.sent, self.sent + JOBS_PER_KILL), sep="\n", file=self._producer.stdin, flush=True)
        self.sent += JOBS_PER_KILL

    def wait_for(self, is_met: Callable[[], bool]) -> bool:
        """Waits for as long as jobs keep running. Returns whether the condition is met."""
        while not is_met():
            try:
                wait_until(
                    "another job has run", partial(self._has_advanced, is_met, self.lines("done")), PATIENCE_SECS
                )
            except TimeoutError:
                return False
        return True

    def _has_advanced(self, is_met: Callable[[], bool], earlier: list[str]) -> bool:
        return is_met() or self.lines("done") != earlier

    def finish(self) -> None:
        assert self._producer.stdin
        self._producer.stdin.close()
        self.wait_for(lambda: self._producer.poll() is not None and not self.waiting_jobs())

    def lines(self, file_name: Literal["accepted", "done", "errors"]) -> list[str]:
        file = self._folder / file_name
        return file.read_text().splitlines() if file.exists() else []

    def has_run_any_from(self, first: int) -> bool:
        return any(int(number) >= first for number in self.lines("done"))

    def waiting_jobs(self) -> set[str]:
        return set(self.lines("accepted")) - set(self.lines("done"))


def kill_group(pid: int) -> None:
    with suppress(ProcessLookupError):
        os.killpg(pid, signal.SIGKILL)


def kill_during_batches(queue: Queue, deployment: Deployment) -> int:
    """Returns the number of kills, which is lower if the worker stops working. Every other one hits the leader."""
    for kills in range(KILLS):
        deployment.move_leader(deployment.nodes[kills % 2])
        node = deployment.connector_node()
        first = queue.sent
        queue.send_batch()
        if not queue.wait_for(partial(queue.has_run_any_from, first)):
            return kills
        node.stop(signal.SIGKILL)
        node.start()
    return KILLS


def run_jobs(library: Library, deployment: Deployment, installation: Installation) -> bool:
    """Prints a line of the table, and returns whether each job ran once, without an error."""
    with ExitStack() as at_end:
        queue = Queue(library, deployment, installation, at_end)
        kills = kill_during_batches(queue, deployment)
        queue.finish()

    refused = queue.sent - len(queue.lines("accepted"))
    lost = len(queue.waiting_jobs())
    repeated = sum(runs > 1 for runs in Counter(queue.lines("done")).values())
    errors = Counter(queue.lines("errors"))
    figures = f"{kills:7}{queue.sent:7}{refused:9}{lost:6}{repeated:10}{errors.total():8}{os.getloadavg()[0]:6.1f}"
    notes = [f"{count} × {text}" for text, count in errors.most_common(3)]
    if kills < KILLS:
        notes.append("no more jobs ran, so the producer or the worker is stuck")
    print(f"{library:10}{figures}", *notes, sep="\n    ", flush=True)
    return not (refused or lost or repeated or notes)
