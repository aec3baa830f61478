"""Runs nodes and connectors of Sojourn as processes, for all test scripts in Python."""

# tests/programs runs on Python 3.9
from __future__ import annotations

import json
import re
import signal
import socket
import subprocess
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any, Literal, TypeVar

# for a start, a stop or a command, also beside a build
TIMEOUT_SECS = 180

# the middle part of a variable such as SOJOURN_REDIS_LISTEN
Listener = Literal["CLUSTER", "REDIS", "REDIS_SENTINEL"]
T = TypeVar("T")


class Refused(Exception):
    """A node did not start, or a command failed."""


def wait_until(what: str, is_met: Callable[[], T], timeout_secs: float = 90) -> T:
    """Returns the first true result of `is_met`."""
    deadline = time.monotonic() + timeout_secs
    while not (result := is_met()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting until {what}")
        time.sleep(0.1)
    return result


def free_ports(count: int) -> list[int]:
    with ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [each.getsockname()[1] for each in sockets]


def is_listening(port: int, host: str = "127.0.0.1") -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((host, port)) == 0


class Node:
    """`sojourn serve` and its commands. They run in `folder`, and get no variables but `environment`."""

    poll_secs = 0.1

    def __init__(self, binary: Path, folder: Path, log: Path, environment: dict[str, str]) -> None:
        self.binary = binary
        self.folder = folder
        self.log = log
        self.environment = environment
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def process(self) -> subprocess.Popen[bytes]:
        assert self._process, "the node has not been started"
        return self._process

    def address(self, listener: Listener) -> str:
        return self.environment[f"SOJOURN_{listener}_LISTEN"]

    def port(self, listener: Listener) -> int:
        return int(self.address(listener).rpartition(":")[2])

    def start(self, *flags: str) -> None:
        """Waits until the node is ready. Raises `Refused` if it exits instead."""
        with self.log.open("ab") as log:
            command = [str(self.binary), "serve", *flags]
            self._process = subprocess.Popen(
                command, cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        self._wait_until_ready()

    def is_ready(self) -> bool:
        return self.accepts("healthcheck")

    def _wait_until_ready(self) -> None:
        deadline = time.monotonic() + TIMEOUT_SECS
        while self.process.poll() is None:
            if self.is_ready():
                return
            if time.monotonic() > deadline:
                raise TimeoutError(f"{self.binary} is not ready: {self.log.read_text()[-4000:]}")
            time.sleep(self.poll_secs)
        raise Refused(f"the node does not start: {self.log.read_text()[-4000:]}")

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        if self._process:
            self._process.send_signal(how)
            try:
                self._process.wait(TIMEOUT_SECS)
            finally:
                self._process.kill()

    def freeze(self) -> None:
        self.process.send_signal(signal.SIGSTOP)

    def thaw(self) -> None:
        self.process.send_signal(signal.SIGCONT)
        self._wait_until_ready()

    def execute(self, *arguments: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        """Runs a command, which may fail."""
        return subprocess.run(
            [self.binary, *arguments],
            cwd=self.folder,
            env=self.environment,
            input=stdin,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_SECS,
            check=False,
        )

    def run(self, *arguments: str, stdin: str = "") -> str:
        """Returns the output of a command, or raises `Refused`."""
        done = self.execute(*arguments, stdin=stdin)
        if done.returncode != 0:
            raise Refused(f"`sojourn {' '.join(arguments)}` fails: {done.stderr}")
        return done.stdout.strip()

    def accepts(self, *arguments: str) -> bool:
        return self.execute(*arguments).returncode == 0

    def hand_over(self, successor: Node) -> None:
        """Tries to transfer leadership, which fails while the successor is behind."""
        for member in self._members():
            if member["address"] == successor.address("CLUSTER"):
                self.execute("cluster", "transfer", str(member["id"]))

    def roles(self) -> dict[str, str]:
        """The role of each node by its cluster address; empty while this node cannot tell."""
        return {member["address"]: member["role"] for member in self._members()}

    def _members(self) -> Any:
        return json.loads(self.execute("cluster", "status", "--json").stdout or "[]")


def new_member(binary: Path, data: Path, host: str, ports: dict[str, int], settings: dict[str, str]) -> Node:
    """A node for a cluster, without a file. `ports` has `web`, `cluster`, `redis` and optionally `sentinel`."""
    environment = {
        "SOJOURN_DATA": str(data),
        "SOJOURN_WEB_LISTEN": f"{host}:{ports['web']}",
        "SOJOURN_CLUSTER_LISTEN": f"{host}:{ports['cluster']}",
        "SOJOURN_METRICS_LISTEN": "",
        "SOJOURN_REDIS_LISTEN": f"{host}:{ports['redis']}",
        **settings,
    }
    if "sentinel" in ports:
        environment["SOJOURN_REDIS_SENTINEL_LISTEN"] = f"{host}:{ports['sentinel']}"
    return Node(binary, data.parent, Path(f"{data}.log"), environment)


def start_cluster(nodes: list[Node], at_end: ExitStack) -> None:
    """Starts three nodes, and waits until all of them vote. They are killed when `at_end` closes."""
    for node in nodes:
        at_end.callback(node.stop, signal.SIGKILL)
    first, *others = nodes
    first.start()
    for node in others:
        node.start("--join", first.run("cluster", "token").split()[-1])
    wait_until("all nodes vote", lambda: sorted(first.roles().values()) == ["leader", "voter", "voter"])


def find_leader(nodes: list[Node]) -> Node:
    """Waits until the first node knows a leader among these."""

    def find() -> list[Node]:
        roles = nodes[0].roles()
        return [node for node in nodes if roles.get(node.address("CLUSTER")) == "leader"]

    return wait_until("a node leads", find)[0]


def move_leader(nodes: list[Node], successor: Node) -> None:
    def has_moved() -> bool:
        leader = find_leader(nodes)
        if leader is not successor:
            leader.hand_over(successor)
        return leader is successor

    wait_until("the leader has changed", has_moved)


class Connector:
    """`sojourn connect` on this machine, for the cluster of `node`. It is killed when `at_end` closes."""

    def __init__(self, binary: Path, node: Node, port: int, at_end: ExitStack) -> None:
        self.port = port
        self.log = node.folder / "connector.log"
        token = str(node.folder / "connector-token")
        node.run("cluster", "token", "--connector", "--file", token)
        command = [str(binary), "connect", "--token-file", token, "--listen", f"127.0.0.1:{port}"]
        with self.log.open("wb") as log:
            process = subprocess.Popen(command, env={}, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        at_end.callback(process.wait)
        at_end.callback(process.kill)
        wait_until("the connector listens", lambda: is_listening(port))

    def wait_until_at(self, preferred: Callable[[], Node]) -> Node:
        """Waits until the node that it has chosen last is this one."""

        def find() -> list[Node]:
            node = preferred()
            choice = r'"(?:using a node|moved to another node)".*"address":"([^"]+)"'
            return [node] if re.findall(choice, self.log.read_text())[-1:] == [node.address("CLUSTER")] else []

        return wait_until("the connector uses the node that it prefers", find)[0]
