"""The nodes, and a connector on the machine of the apps. That machine is the network namespace of this process."""

import json
import shutil
import signal
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from machines import BRIDGE_HOST, Machine, create_network
from nodes import Connector, Node, Refused, find_leader, new_member

WEB_PORT = 3000
CLUSTER_PORT = 3001
REDIS_PORT = 3003
RETRIES = 5
MEMORY_MAX_BYTES = 100 << 20


@dataclass
class Problem:
    kind: str
    message: str

    def is_lockout_in(self, app: str) -> bool:
        return self.kind == "browser_locked_out" and f"the app {app} " in self.message


class PatientNode(Node):
    def run(self, *arguments: str, stdin: str = "") -> str:
        """Repeats a command if its hint says so, as during an election."""
        for _ in range(RETRIES):
            try:
                return super().run(*arguments, stdin=stdin)
            except Refused as error:
                if "nothing was changed; try again" not in str(error):
                    raise
        return super().run(*arguments, stdin=stdin)


class Cluster:
    """It begins without nodes. Their processes end with the namespace."""

    def __init__(self, binary: Path, folder: Path) -> None:
        # for nodes that start from now on
        self.binary = binary
        self.folder = folder
        self.own_machine = Machine(BRIDGE_HOST)
        self.servers = [Machine(host, server) for host, server in create_network("nodes.localhost", folder).items()]
        for machine in [self.own_machine, *self.servers]:
            machine.allow_dropping()
        self.machines: dict[Node, Machine] = {}
        self.kills_in_a_row: Counter[Node] = Counter()
        self._connector: Connector | None = None

    @property
    def nodes(self) -> list[Node]:
        return list(self.machines)

    @property
    def first(self) -> Node:
        return self.nodes[0]

    def add_node(self, machine: Machine) -> Node:
        """The first node founds the cluster, and the others join it."""
        ports = {"web": WEB_PORT, "cluster": CLUSTER_PORT, "redis": REDIS_PORT}
        settings = {
            "SOJOURN_PUBLIC_URL": f"http://localhost:{WEB_PORT}",
            "SOJOURN_CLUSTER_NAME": f"server{machine.host.rpartition('.')[2]}",
            "SOJOURN_SESSIONS_MEMORY_MAX": f"{MEMORY_MAX_BYTES >> 20}MiB",
            "SOJOURN_REDIS_LISTEN": "",
        }
        member = new_member(self.binary, self.folder / machine.host, machine.host, ports, settings)
        node = PatientNode(member.binary, member.folder, member.log, member.environment)
        flags = ["--join", self.join_token()] if self.machines else []
        if not self.machines:
            del node.environment["SOJOURN_REDIS_LISTEN"]
        self.machines[node] = machine
        self.install(node)
        node.start(*flags)
        return node

    def join_token(self) -> str:
        return self.first.run("cluster", "token").split()[-1]

    def install(self, node: Node) -> None:
        """The node runs the present binary from its next start on."""
        machine = self.machines[node]
        script = self.folder / f"sojourn-{machine.host}"
        node.binary = machine.server.wrap(self.binary, script) if machine.server else self.binary

    def restart(self, node: Node) -> None:
        node.stop()
        self.kills_in_a_row[node] = 0
        node.start()

    def kill(self, node: Node) -> None:
        node.stop(signal.SIGKILL)
        self.kills_in_a_row[node] += 1

    def erase(self, node: Node) -> None:
        shutil.rmtree(node.environment["SOJOURN_DATA"])
        self.kills_in_a_row[node] = 0

    def problems(self, node: Node) -> list[Problem]:
        """What `sojourn status` reports at this node."""
        done = node.execute("status", "--json")
        status = json.loads(done.stdout)
        assert status["well"] == (done.returncode == 0) == (not status["problems"]), done
        return [Problem(problem["kind"], problem["message"]) for problem in status["problems"]]

    def start_connector(self) -> None:
        self._connector = Connector(self.binary, self.first, REDIS_PORT, ExitStack())

    def count_disconnected_subscribers(self) -> int:
        return self._connector.log.read_text().count("would miss messages") if self._connector else 0

    def leader(self) -> Node:
        return find_leader(self.nodes)

    def connector_node(self) -> Node:
        """Waits until the connector uses the node that it prefers: the one on its machine, or else the leader."""
        assert self._connector
        is_beside = self.machines[self.first] is self.own_machine
        return self._connector.wait_until_at(lambda: self.first if is_beside else self.leader())

    @contextmanager
    def silenced(self, node: Node) -> Iterator[None]:
        """Drops all packets between the node's machine and any other."""
        machine = self.machines[node]
        with ExitStack() as rules:
            for other in {self.own_machine, *self.servers} - {machine}:
                rules.enter_context(machine.dropping(other))
                rules.enter_context(other.dropping(machine))
            yield

    @contextmanager
    def cluster_port_cut(self, node: Node) -> Iterator[None]:
        """Drops the packets of the other nodes for this port. The node and a connector beside it can still dial out."""
        machine = self.machines[node]
        with ExitStack() as rules:
            for other in set(self.machines.values()) - {machine}:
                rules.enter_context(machine.dropping(other, CLUSTER_PORT))
            yield
