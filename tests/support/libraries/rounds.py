"""What the apps in Python share. clients.py describes their output."""

import itertools
import os
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

PAUSE_SECS = 0.05

_has_ended = threading.Event()
_output = threading.Lock()


def report(*words):
    with _output:
        print("\t".join(map(str, words)).replace("\n", " "), flush=True)


def run_recipe():
    """Runs the code from the manual, and returns its variables."""
    variables = {}
    exec(os.environ["RECIPE"], variables)  # noqa: S102
    return variables


def repeat(name, run_round, pause_secs=PAUSE_SECS):
    for number in itertools.count():
        try:
            run_round(number)
            report("ok", name)
        except Exception as error:  # noqa: BLE001
            report("error", name, f"{type(error).__name__}: {error}")
        if _has_ended.wait(pause_secs):
            return


def run_until_input_ends(*functions):
    with ThreadPoolExecutor(len(functions)) as threads:
        running = [threads.submit(function) for function in functions]
        sys.stdin.read()
        _has_ended.set()
        for function in running:
            function.result()
