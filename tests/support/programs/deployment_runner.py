"""Runs a scenario of tests/support/deployments in namespaces of its own, and counts its checks."""

import os
import subprocess
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

from checks import Checks, expect
from stage import Stage

SUPPORT = Path(__file__).resolve().parents[1]
SHOP = SUPPORT.parents[1] / "cluster/examples/shop"
# The network has no route out. When the scenario ends, the kernel ends all processes that it has started.
ISOLATE = ["unshare", "--map-root-user", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]


def programs(*names: str) -> dict[str, Callable[[Stage, Checks], None]]:
    return {name: partial(run_scenario, name) for name in names}


def run_scenario(name: str, stage: Stage, checks: Checks) -> None:
    modules = stage.installer.from_npm(SHOP / "package.json")
    yaml = stage.installer.from_pypi("PyYAML", "6.0.5")
    environment = {**os.environ, "PATH": os.environ["PATH"] + ":/usr/sbin:/sbin", "PYTHONPATH": f"{SUPPORT}:{yaml}"}
    arguments = [name, stage.sojourn, modules, stage.home(name).folder]
    command = [*ISOLATE, sys.executable, "-B", "-u", SUPPORT / "deployments", *arguments]
    child = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
    with child:
        try:
            for line in child.stdout:
                print(line, end="", flush=True)
                checks.passed += line.startswith("ok ")
                checks.failed += line.startswith("FAILED ")
            child.wait()
        finally:
            child.kill()
    expect(child.returncode == 0, f"the scenario ended with status {child.returncode}")
