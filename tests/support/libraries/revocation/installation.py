"""Three nodes on which Sojourn's own users are signed in."""

import json
from contextlib import ExitStack
from pathlib import Path

from apps.accounts import Accounts
from nodes import free_ports, new_member, start_cluster

LISTENERS = ("web", "cluster", "redis")


class Installation:
    def __init__(self, binary: Path, folder: Path, at_end: ExitStack, users: list[str]) -> None:
        free = iter(free_ports(3 * len(LISTENERS)))
        ports = [{listener: next(free) for listener in LISTENERS} for _ in range(3)]
        self.web_port = ports[0]["web"]
        settings = {"SOJOURN_PUBLIC_URL": f"http://127.0.0.1:{self.web_port}"}
        self.nodes = [
            new_member(binary, folder / f"node-{number}", "127.0.0.1", own, settings)
            for number, own in enumerate(ports, start=1)
        ]
        start_cluster(self.nodes, at_end)
        self.accounts = Accounts(self.nodes[0], users)

    def add_app(self, name: str, *flags: str) -> list[str]:
        """Returns its URL at each node. Without `--prefix`, the app gets a namespace."""
        namespace = [] if "--prefix" in flags else ["--redis"]
        added = json.loads(self.nodes[0].run("app", "add", name, "--yes", "--json", *namespace, *flags))
        password = added.get("password") or added["client_secret"]
        return [f"redis://{name}:{password}@{node.address('REDIS')}" for node in self.nodes]
