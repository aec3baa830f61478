"""Checks that a new binary admits nobody whom the old one refuses, and gives the same identity headers and claims.

files    new nodes of both versions start with the same random file, which the new one may refuse or read more strictly
states   the old version writes a random state, which the new one upgrades; only what `Survey.may_close` lists may close
changes  both get the same commands, files and undos, and must also print and store the same; this checks a refactoring

Each case has its own seed. A difference is shrunk and printed, and the exit status is 1.
"""

import argparse
import os
import shlex
import signal
import sys
import tempfile
import traceback
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path

from cases import Case, Dice
from changes import compare_changes
from comparison import Comparison, Difference, Version
from node import PREAMBLE, Refused

Compare = Callable[[Case], Difference | None]


def try_seed(kind: str, seed: int, old: Version, compare: Compare) -> tuple[Case, Difference | None]:
    """Compares the first case of this seed that the old binary accepts."""
    dice = Dice(f"{kind} {seed}")
    # drawn once, or refusals would favour small files
    rules = dice.randint(0, 6)
    apps = dice.randint(1, 4)
    for _ in range(500):
        file = dice.file(rules, apps)
        if old.accepts(file):
            draw_steps = dice.changes if kind == "changes" else dice.steps
            case = Case(file, [] if kind == "files" else draw_steps(file))
            with suppress(Refused):
                return case, compare(case)
    raise RuntimeError("the old binary refuses every file")


def shrink(case: Case, difference: Difference, compare: Compare) -> tuple[Case, Difference]:
    """Removes steps, tables and keys until the difference needs each that is left."""
    at = failures = 0
    while failures < len(variants := list(case.smaller())):
        at %= len(variants)
        found = None
        with suppress(Refused):
            found = compare(variants[at])
        if found:
            case = variants[at]
            difference = found
            failures = 0
        else:
            at += 1
            failures += 1
    return case, difference


def cpu_secs() -> float:
    return sum(os.times()[:4])


def run(options: argparse.Namespace, comparison: Comparison) -> bool:
    kind = options.kind
    modes = {"files": Comparison.compare_files, "states": Comparison.compare_states, "changes": compare_changes}
    started = cpu_secs()
    differing = []
    done = 0
    for done, seed in enumerate(range(options.seed, options.seed + options.count), 1):
        words = [sys.argv[0], str(options.old), str(options.new), kind, "1", f"--seed={seed}"]
        again = f"repeat it with: python3 -B {shlex.join(words)}"
        compare = partial(modes[kind], comparison, seed=seed)
        try:
            case, difference = try_seed(kind, seed, comparison.old, compare)
        except Exception as error:
            if not options.keep_going:
                error.add_note(again)
                raise
            differing.append(seed)
            print(f"\nseed {seed} fails; {again}\n{traceback.format_exc()}", flush=True)
            continue
        if difference:
            differing.append(seed)
            print(f"\nseed {seed} differs; {again}", flush=True)
            if not options.keep_going:
                case, difference = shrink(case, difference, compare)
                print(f"# each file begins with\n{PREAMBLE}")
            print(case, f"{difference.stage} ({len(difference.details)} differences)", sep="\n")
            print(*difference.details[:6], sep="\n", flush=True)
            if not options.keep_going:
                return False
        if done % 100 == 0:
            print(f"{done} {kind} compared", flush=True)
    for name, count in sorted(comparison.counts.items()):
        print(f"{count:6} {name}")
    cost = (cpu_secs() - started) / max(done, 1)
    print(f"{done} {kind}, {cost:.2f} CPU seconds each; seeds that differ or fail: {differing or 'none'}")
    return not differing


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=Path, help="the binary of the last release")
    parser.add_argument("new", type=Path, help="the binary to compare with it")
    parser.add_argument("kind", choices=["files", "states", "changes"])
    parser.add_argument("count", type=int, help="the number of cases")
    parser.add_argument("--seed", type=int, default=os.environ.get("TEST_SEED", "1"), help="that of the first case")
    parser.add_argument("--keep-going", action="store_true", help="print all cases that differ, without shrinking")
    options = parser.parse_args()
    # stops the nodes as Ctrl-C does
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix="compare-") as folder:
        old = Version(options.old.resolve(), Path(folder, "old"))
        new = Version(options.new.resolve(), Path(folder, "new"))
        return 0 if run(options, Comparison(old, new)) else 1


sys.exit(main())
