"""Runs each seed in namespaces of its own. tests/story starts this, and describes the arguments."""

import os
import secrets
import shutil
import subprocess
import sys
import tempfile
from argparse import ArgumentParser, Namespace
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from apps.install import install, install_node_and_python
from apps.library import LIBRARIES
from machines import isolate

from story.telling import tell

# with the seed 0, these need only npm, PyPI and the tools of .ci/run
SHORT_APPS = ["django", "django-cached-db", "express-own-user", "express-passport", "flask", "php"]


def parse_options() -> Namespace:
    parser = ArgumentParser("tests/story", add_help=False)
    parser.add_argument("installed", type=Path)
    parser.add_argument("binary", type=Path)
    parser.add_argument("--upgrade", dest="last_release", nargs="?", type=lambda path: Path(path).resolve(strict=True))
    parser.add_argument("--seeds", type=int, nargs="+")
    parser.add_argument("--at-once", type=int, default=1)
    parser.add_argument("--apps", nargs="+", choices=LIBRARIES)
    parser.add_argument("--short", action="store_true")
    parser.add_argument("--redis", action="store_true")
    parser.add_argument("--timed", action="store_true")
    options = parser.parse_args()
    options.seeds = options.seeds or [0 if options.short else secrets.randbelow(1_000_000)]
    options.apps = options.apps or (SHORT_APPS if options.short else list(LIBRARIES))
    return options


def run_seed(options: Namespace, seed: int) -> bool:
    """Returns whether it has passed. Seeds that run at once print when they end."""
    folder = tempfile.mkdtemp(prefix=f"sojourn-story-{seed}-")
    print(f"== seed {seed}, in {folder}")
    command = isolate([sys.executable, "-P", "-B", "-u", "-m", "story", *sys.argv[1:], "--seeds", str(seed)])
    environment = {**os.environ, "STORY_FOLDER": folder}
    log = Path(folder, "story.log")
    with log.open("w") as file:
        status = subprocess.call(command, env=environment, stdout=file if options.at_once > 1 else None)
    print(log.read_text(), end="")
    if status == 0:
        shutil.rmtree(folder)
    else:
        print(f"hint: the logs are in {folder}; repeat this run with --seeds {seed}")
    return status == 0


def main() -> bool:
    options = parse_options()
    if folder := os.environ.get("STORY_FOLDER"):
        return tell(options, options.seeds[0], Path(folder))
    needs_little = options.seeds == [0] and set(options.apps) <= set(SHORT_APPS)
    (install_node_and_python if needs_little else install)(options.installed)
    with ThreadPoolExecutor(options.at_once) as threads:
        results = list(threads.map(partial(run_seed, options), options.seeds))
    if len(results) > 1:
        print(f"\nfailed seeds: {[seed for seed, has_passed in zip(options.seeds, results) if not has_passed]}")
    return all(results)


sys.exit(0 if main() else 1)
