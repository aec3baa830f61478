"""Celery with the manual's settings: a producer, and a worker in a child process that nothing restarts."""

import os
import subprocess
import sys
import threading
from collections import Counter
from pathlib import Path

from celery import group
from rounds import repeat, report, run_recipe, run_until_input_ends

NAME = "jobs"
# the first job also waits for the worker to start
RESULT_WAIT_SECS = 60

app = run_recipe()["app"]


@app.task(name="record", bind=True)
def record(task, journal, number):
    if number % 10 == 2 and task.request.retries == 0:
        raise task.retry(countdown=0.05)
    with open(journal, "a") as file:
        print(number, file=file)
    return number


def exit_with(worker):
    print(f"the Celery worker has ended with status {worker.wait()}", flush=True)
    os._exit(1)


def produce(journal):
    accepted = []

    def run_job(number):
        job = record.s(str(journal), number)
        if number % 10 == 1:
            [result] = group([job]).apply_async().results
        else:
            result = job.apply_async(countdown=0.05 if number % 10 == 0 else None)
        accepted.append(number)
        if result.get(timeout=RESULT_WAIT_SECS) != number:
            report("lost", NAME, f"the result of job {number}")

    repeat(NAME, run_job, pause_secs=0)
    runs = Counter(map(int, journal.read_text().split()))
    for number in accepted:
        if runs[number] != 1:
            report("lost", NAME, f"job {number} ran {runs[number]} times")
    report("checked", NAME, len(accepted))


def main():
    command = [sys.executable, "-B", "-m", "celery", "--quiet", "--app=celery_queue", "worker"]
    command += ["--concurrency=2", "--loglevel=CRITICAL", "--hostname=worker@localhost"]
    environment = {**os.environ, "PYTHONPATH": str(Path(__file__).parent), "PYTHONWARNINGS": "ignore"}
    # clients.py ends the worker, together with this process
    worker = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=sys.stderr)
    threading.Thread(target=exit_with, args=[worker], daemon=True).start()
    run_until_input_ends(lambda: produce(Path("celery-jobs").resolve()))


if __name__ == "__main__":
    main()
