"""Samples the resources that a node uses, and judges whether they level off."""

import os
from contextlib import suppress
from itertools import pairwise
from pathlib import Path
from statistics import mean

MIB = 1024 * 1024
SAMPLE_SECS = 2
ROWS = 12
ALLOWED_GROWTH = 0.1


def _memory_mib(node):
    _size, resident_pages, *_rest = Path(f"/proc/{node.process.pid}/statm").read_text().split()
    return int(resident_pages) * os.sysconf("SC_PAGESIZE") / MIB


def _disk_mib(node):
    blocks = 0
    for folder, _folders, files in os.walk(node.environment["SOJOURN_DATA"]):
        for file in files:
            # the node deletes old snapshots meanwhile
            with suppress(FileNotFoundError):
                blocks += Path(folder, file).stat().st_blocks
    return blocks * 512 / MIB


RESOURCES = {
    "memory (MiB)": _memory_mib,
    "disk (MiB)": _disk_mib,
    "threads": lambda node: len(os.listdir(f"/proc/{node.process.pid}/task")),
    "open files": lambda node: len(os.listdir(f"/proc/{node.process.pid}/fd")),
}


def _means(samples, parts):
    bounds = [len(samples) * part // parts for part in range(parts + 1)]
    return [mean(samples[start:end]) for start, end in pairwise(bounds)]


def _growth(samples):
    """Compares means, because memory and disk rise and fall with each snapshot."""
    _warm_up, middle, last = _means(samples, 3)
    return last / middle - 1


def _levels_off(samples):
    return _growth(samples) <= ALLOWED_GROWTH


def _print_row(title, cells):
    print(f"{title:28}" + "".join(f"{cell:>14}" for cell in cells))


class Usage:
    def __init__(self, name, node):
        self._name = name
        self._node = node
        self._samples = {resource: [] for resource in RESOURCES}

    def run(self, has_ended):
        while not has_ended.wait(SAMPLE_SECS):
            for resource, measure in RESOURCES.items():
                self._samples[resource].append(measure(self._node))

    def levels_off(self):
        return all(map(_levels_off, self._samples.values()))

    def print_table(self, secs):
        columns = self._samples.values()
        print()
        _print_row(self._name, RESOURCES)
        rows = zip(*(_means(samples, ROWS) for samples in columns))
        for number, row in enumerate(rows, 1):
            _print_row(f"mean until minute {secs / 60 * number / ROWS:.1f}", (f"{value:.1f}" for value in row))
        _print_row("peak", (f"{max(samples):.1f}" for samples in columns))
        _print_row("last third / middle third", (f"{_growth(samples):+.1%}" for samples in columns))
        _print_row("levels off", ("yes" if _levels_off(samples) else "NO" for samples in columns))
