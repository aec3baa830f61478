"""What Dramatiq, Huey and arq share. A round adds three jobs at once, of which the first fails once."""

import time
from collections import Counter
from collections.abc import Callable

from rounds import repeat, report, run_until_input_ends

NAME = "jobs"
JOBS_PER_ROUND = 3
RESULT_WAIT_SECS = 50

_attempts: Counter[int] = Counter()
_runs: Counter[int] = Counter()


class FirstAttemptFails(Exception):
    pass


def run_job(number: int) -> None:
    _attempts[number] += 1
    if number % JOBS_PER_ROUND == 0 and _attempts[number] == 1:
        raise FirstAttemptFails
    _runs[number] += 1


def produce(add_jobs: Callable[[range], object]) -> None:
    """The worker must run in this process."""
    accepted: list[int] = []

    def run_round(round_number: int) -> None:
        numbers = range(round_number * JOBS_PER_ROUND, (round_number + 1) * JOBS_PER_ROUND)
        add_jobs(numbers)
        accepted.extend(numbers)
        deadline = time.monotonic() + RESULT_WAIT_SECS
        while not all(_runs[number] for number in numbers):
            if time.monotonic() > deadline:
                raise TimeoutError("a job has not run")
            time.sleep(0.01)

    run_until_input_ends(lambda: repeat(NAME, run_round))
    for number in accepted:
        if _runs[number] != 1:
            report("lost", NAME, f"job {number} ran {_runs[number]} times")
    report("checked", NAME, len(accepted))
