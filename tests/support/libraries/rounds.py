"""What the apps in Python share. __main__.py describes their output."""

import itertools
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

PAUSE_SECS = 0.05

_has_ended = threading.Event()
_output = threading.Lock()


def report(*words):
    with _output:
        print("\t".join(map(str, words)).replace("\n", " "), flush=True)


def repeat(name, run_round):
    for number in itertools.count():
        try:
            run_round(number)
            report("ok", name)
        except Exception as error:
            report("error", name, repr(error))
        if _has_ended.wait(PAUSE_SECS):
            return


def run_until_input_ends(*functions):
    with ThreadPoolExecutor(len(functions)) as threads:
        running = [threads.submit(function) for function in functions]
        sys.stdin.read()
        _has_ended.set()
        for function in running:
            function.result()
