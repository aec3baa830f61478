"""The nodes, and a connector on the machine of the apps. That machine is the network namespace of this process."""

import json
import re
import shutil
import signal
import subprocess
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from machines import BRIDGE_HOST, Machine, create_network
from nodes import Node, is_listening, new_member, wait_until

WEB_PORT = 3000
CLUSTER_PORT = 3001
REDIS_PORT = 3003
MEMORY_MAX_BYTES = 200 << 20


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
        self._connector_log = folder / "connector.log"
        self._connector_log.touch()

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
        node = new_member(self.binary, self.folder / machine.host, machine.host, ports, settings)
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

    def problems(self, node: Node) -> dict[str, str]:
        """What `sojourn status` reports at this node: the text of each problem, by its kind."""
        done = node.execute("status", "--json")
        status = json.loads(done.stdout)
        assert status["well"] == (done.returncode == 0) == (not status["problems"]), done
        return {problem["kind"]: json.dumps(problem) for problem in status["problems"]}

    def start_connector(self) -> None:
        token = str(self.folder / "connector-token")
        self.first.run("cluster", "token", "--connector", "--file", token)
        with self._connector_log.open("ab") as log:
            command = [str(self.binary), "connect", "--token-file", token]
            subprocess.Popen(command, env={}, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_until("the connector listens", lambda: is_listening(REDIS_PORT))

    def count_disconnected_subscribers(self) -> int:
        return self._connector_log.read_text().count("would miss messages")

    def leader(self) -> Node:
        def find() -> list[Node]:
            roles = self.first.roles()
            return [node for node in self.nodes if roles.get(node.address("CLUSTER")) == "leader"]

        return wait_until("a node leads", find)[0]

    def move_leader(self, successor: Node) -> None:
        def has_moved() -> bool:
            leader = self.leader()
            if leader is not successor:
                leader.hand_over(successor)
            return leader is successor

        wait_until("the leader has changed", has_moved)

    def connector_node(self) -> Node:
        """Waits until the connector uses the node that it prefers: the one on its machine, or else the leader."""

        def find() -> list[Node]:
            preferred = self.first if self.machines[self.first] is self.own_machine else self.leader()
            choice = r'"(?:using a node|moved to another node)".*"address":"([^"]+)"'
            addresses = re.findall(choice, self._connector_log.read_text())
            return [preferred] if addresses[-1:] == [preferred.address("CLUSTER")] else []

        return wait_until("the connector uses the node that it prefers", find)[0]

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
