"""Containers without an engine: a host that runs the program with the variables of the image."""

from __future__ import annotations

import os
import re
import signal
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped]
from network import ROOT, Host
from nodes import TIMEOUT_SECS

OLD_BINARY = Path(os.environ["TEST_OLD_BINARY"]) if os.environ.get("TEST_OLD_BINARY") else None

ROUND_TRIP = os.environ.get("TEST_ROUND_TRIP")


def read_yaml(file: str) -> list[Any]:
    return list(yaml.safe_load_all((ROOT / "cluster" / file).read_text()))


class Container:
    def __init__(self, host: Host, arguments: list[str], variables: dict[str, str], volumes: dict[str, Path]) -> None:
        """`volumes` has a folder for each path in the container, and these replace the paths in all settings."""

        def relocate(value: str) -> str:
            for path, folder in volumes.items():
                if Path(value).is_relative_to(path):
                    return str(folder / Path(value).relative_to(path))
            return value

        for folder in volumes.values():
            folder.mkdir(mode=0o700, exist_ok=True)
        of_image = re.findall(r"(?m)^ENV (SOJOURN_\w+)=(.*)$", (ROOT / "cluster/packages/Containerfile").read_text())
        host.environment.update({name: relocate(value) for name, value in [*of_image, *variables.items()]})
        if ROUND_TRIP:
            host.environment["SOJOURN_CLUSTER_ROUND_TRIP"] = ROUND_TRIP
        self.host = host
        self.process = host.start("sojourn", *map(relocate, arguments))

    def stop(self, how: signal.Signals) -> None:
        """The host goes too: a new container has another IP address."""
        self.process.send_signal(how)
        self.process.wait(TIMEOUT_SECS)
        self.host.remove()
