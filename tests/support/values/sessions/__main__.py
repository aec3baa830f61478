"""Runs real libraries against a redis-server, and saves their keys and values. `capture` starts this."""

import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from apps.install import install
from apps.launcher import Launcher
from cases import CASES
from recorder import Recorder


def main(binary: Path, installed: Path, output: Path, names: list[str]) -> None:
    install(installed)
    for name in names or CASES:
        with ExitStack() as at_end:
            folder = Path(at_end.enter_context(tempfile.TemporaryDirectory(prefix="sojourn-values-")))
            CASES[name](Recorder(Launcher(installed, folder, at_end), binary, output))


main(Path(sys.argv[1]), Path(sys.argv[2]), Path(sys.argv[3]), sys.argv[4:])
