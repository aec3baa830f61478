"""Runs one scenario: NAME BINARY NODE_MODULES FOLDER. tests/programs starts this in namespaces of its own."""

import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

import containers
import edge_site
import guides
import rolling
import scaling
from network import Network
from report import ScenarioFailed

SCENARIOS: dict[str, Callable[[Network], None]] = {
    "compose": containers.check_compose,
    "kubernetes": containers.check_kubernetes,
    "scaling": scaling.check_scaling,
    "guides": guides.check_guides,
    "edge-site": edge_site.check_outage,
    "rolling-idle": partial(rolling.check_updates, has_traffic=False),
    "rolling-busy": partial(rolling.check_updates, has_traffic=True),
    "cold-starts": rolling.check_cold_starts,
}


def main(name: str, binary: str, node_modules: str, folder: str) -> None:
    network = Network(Path(folder), Path(binary), Path(node_modules))
    try:
        SCENARIOS[name](network)
    except ScenarioFailed:
        network.print_logs()


main(*sys.argv[1:])
