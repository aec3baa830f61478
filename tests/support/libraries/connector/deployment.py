"""Nodes, and a connector on the machine of the apps. That machine is the network namespace of this process."""

import re
import signal
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from machines import BRIDGE_HOST, Server
from nodes import Node, Refused, free_ports, new_member, start_cluster, wait_until

# the routing rules that drop packets come before the one that delivers them
DROP_PRIORITY = "1"
DELIVERY_PRIORITY = "2"
LOG_LINES = 15


@dataclass(frozen=True)
class Machine:
    host: str
    # without a server, the host is an address of the apps' machine
    server: Server | None = None

    def allow_dropping(self) -> None:
        """Only in a network namespace of the test."""
        self._change_rule("add", "priority", DELIVERY_PRIORITY, "lookup", "local")
        self._change_rule("delete", "priority", "0")

    @contextmanager
    def dropping(self, sender: "Machine", port: int | None = None) -> Iterator[None]:
        """Silently drops the packets that arrive from `sender`, or only those for `port`."""
        rule = ["priority", DROP_PRIORITY, "from", sender.host, *(["dport", str(port)] if port else []), "blackhole"]
        self._change_rule("add", *rule)
        try:
            yield
        finally:
            self._change_rule("delete", *rule)

    def _change_rule(self, *arguments: str) -> None:
        wrapper = self.server.wrapper if self.server else []
        subprocess.run([*wrapper, "ip", "rule", *arguments], check=True)


APPS_MACHINE = Machine(BRIDGE_HOST)
LOOPBACK = [Machine("127.0.0.7"), Machine("127.0.0.8"), Machine("127.0.0.9")]


class Deployment:
    """A node on each machine, and the connector. They are killed when `at_end` closes."""

    def __init__(self, binary: Path, machines: list[Machine], folder: Path, at_end: ExitStack) -> None:
        self.folder = folder
        self._connector_log = folder / "connector.log"
        self._at_end = at_end
        web, cluster = free_ports(2)
        self.machines: dict[Node, Machine] = {}
        for machine in machines:
            ports = {"web": web, "cluster": cluster, "redis": 0}
            node = new_member(binary, folder / machine.host, machine.host, ports, {})
            node.environment.update(SOJOURN_PUBLIC_URL="http://localhost:3000", SOJOURN_REDIS_LISTEN="")
            self.machines[node] = machine
            self.install(binary, node)
        self.nodes = list(self.machines)
        if len(self.nodes) == 1:
            at_end.callback(self.nodes[0].stop, signal.SIGKILL)
            self.nodes[0].start()
        else:
            start_cluster(self.nodes, at_end)
        self._connector_port = self._start_connector(binary)

    def install(self, binary: Path, node: Node) -> None:
        """The node runs this binary from its next start on."""
        machine = self.machines[node]
        script = self.folder / f"sojourn-{machine.host}"
        node.binary = machine.server.wrap(binary, script) if machine.server else binary

    def _start_connector(self, binary: Path) -> int:
        """Returns its port: the default in a network of the test, or else a free one."""
        token = str(self.folder / "connector-token")
        self.nodes[0].run("cluster", "token", "--connector", "--file", token)
        is_on_loopback = self.machines[self.nodes[0]] in LOOPBACK
        listen = ["--listen", "127.0.0.1:0"] if is_on_loopback else []
        command = [str(binary), "connect", "--token-file", token, *listen]
        with self._connector_log.open("wb") as log:
            process = subprocess.Popen(command, env={}, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self._at_end.callback(process.wait)
        self._at_end.callback(process.kill)

        def find_port() -> list[str]:
            log = self._connector_log.read_text()
            if process.poll() is not None:
                raise Refused(f"the connector does not start: {log}")
            return re.findall(r"listening for apps.*127\.0\.0\.1:(\d+)", log)

        return int(wait_until("the connector listens", find_port)[0])

    def add_app(self, name: str) -> str:
        """Returns the printed URL, with the connector's port if that is not the default."""
        url = self.nodes[0].run("app", "add", name, "--redis")
        return url.replace("@127.0.0.1:3003", f"@127.0.0.1:{self._connector_port}")

    def count_moves(self) -> int:
        return self._connector_log.read_text().count("moved to another node")

    def leader(self) -> Node:
        def find() -> list[Node]:
            roles = self.nodes[0].roles()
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
        """Waits until the connector uses the node that it prefers: the only one on its machine, or else the leader."""

        def find() -> list[Node]:
            local = [node for node in self.nodes if not self.machines[node].server]
            preferred = local[0] if len(local) == 1 else self.leader()
            return [preferred] if self._connector_address() == preferred.address("CLUSTER") else []

        return wait_until("the connector uses the node that it prefers", find)[0]

    def _connector_address(self) -> str | None:
        """The cluster address of the node that the connector has chosen last."""
        choice = r'"(?:using a node|moved to another node)".*"address":"([^"]+)"'
        addresses: list[str] = re.findall(choice, self._connector_log.read_text())
        return addresses[-1] if addresses else None

    @contextmanager
    def silenced(self, node: Node) -> Iterator[None]:
        """Drops all packets between the node's machine and any other."""
        machine = self.machines[node]
        with ExitStack() as rules:
            for other in {APPS_MACHINE, *self.machines.values()} - {machine}:
                rules.enter_context(machine.dropping(other))
                rules.enter_context(other.dropping(machine))
            yield

    @contextmanager
    def cluster_port_cut(self, node: Node) -> Iterator[None]:
        """Drops the packets of the other nodes for this port. The node and a connector beside it can still dial out."""
        machine = self.machines[node]
        with ExitStack() as rules:
            for other in set(self.machines.values()) - {machine}:
                rules.enter_context(machine.dropping(other, node.port("CLUSTER")))
            yield

    def print_logs(self) -> None:
        for log in [self._connector_log, *(node.log for node in self.nodes)]:
            print(f"-- the end of {log.name}", *log.read_text().splitlines()[-LOG_LINES:], sep="\n", flush=True)
