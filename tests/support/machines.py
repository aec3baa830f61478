"""Three servers, each a network namespace, on a bridge in the namespace of the test."""

import os
import re
import shlex
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

# The machines of the manual, and the addresses for benchmarks (RFC 2544) that stand for them.
HOSTS = {"10.0.0.7": "198.18.0.7", "10.0.0.8": "198.18.0.8", "10.0.0.9": "198.18.0.9"}
BRIDGE_HOST = "198.18.0.1"
# the routing rules that drop packets come before the one that delivers them
DROP_PRIORITY = "1"
DELIVERY_PRIORITY = "2"


def isolate(command: list[str]) -> list[str]:
    """Gives a command its own network, which needs no root. All its processes and devices disappear when it ends."""
    # `unshare` ignores SIGTERM, and would outlive its caller
    ends_with_caller = ["setpriv", "--pdeathsig", "KILL"]
    return [*ends_with_caller, "unshare", "--map-root-user", "--net", "--pid", "--kill-child", "--mount-proc", *command]


def _run(script: str) -> None:
    subprocess.run(["sh", "-ec", script], check=True)


def _number(host: str) -> int:
    return int(host.rpartition(".")[2])


def _mac(host: str) -> str:
    return f"02:00:00:00:00:{_number(host):02x}"


def _configure(device: str, host: str) -> str:
    """The neighbours are fixed, so that no failed ARP request tells a sender that a server is gone."""
    others = [other for other in [BRIDGE_HOST, *HOSTS.values()] if other != host]
    commands = [
        "ip link set lo up",
        f"ip link set {device} address {_mac(host)} up",
        f"ip address add {host}/24 dev {device}",
        *(f"ip neighbour add {other} lladdr {_mac(other)} dev {device} nud permanent" for other in others),
    ]
    return "\n".join(commands)


class Server:
    def __init__(self, host: str) -> None:
        self.host = host
        self._cable = f"server{_number(host)}"
        holder = ["unshare", "--net", "sh", "-c", "echo && exec cat"]
        self._holder = subprocess.Popen(holder, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self._holder.stdout and self._holder.stdout.readline(), "cannot create a network namespace"
        # runs a command on this server
        self.wrapper = [shutil.which("nsenter") or "nsenter", "--net", f"--target={self._holder.pid}"]
        _run(f"ip link add name {self._cable} up type veth peer name eth0 netns {self._holder.pid}")
        _run(shlex.join([*self.wrapper, "sh", "-ec", _configure("eth0", host)]))
        self.connect()

    def connect(self) -> None:
        _run(f"ip link set {self._cable} master hub")

    def silence(self) -> None:
        """Drops all packets in both directions. The server's own link stays up."""
        _run(f"ip link set {self._cable} nomaster")

    def wrap(self, program: Path, script: Path) -> Path:
        """Writes a script that runs the program on this server."""
        script.write_text(f'#!/bin/sh\nexec {shlex.join([*self.wrapper, str(program)])} "$@"\n')
        script.chmod(0o755)
        return script


@dataclass(frozen=True)
class Machine:
    host: str
    # without a server, the host is an address in the namespace of the test
    server: Server | None = None

    def allow_dropping(self) -> None:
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


def create_network(dns_name: str, folder: Path) -> dict[str, Server]:
    """Returns the servers by their addresses. The name resolves to all of them."""
    assert os.getpid() == 1, "this changes the network, so it runs only in the namespaces of `isolate`"
    _run("ip link add name hub type bridge\n" + _configure("hub", BRIDGE_HOST))
    hosts_file = folder / "hosts"
    hosts_file.write_text("127.0.0.1 localhost\n" + "".join(f"{host} {dns_name}\n" for host in HOSTS.values()))
    _run(shlex.join(["mount", "--bind", str(hosts_file), "/etc/hosts"]))
    return {host: Server(host) for host in HOSTS.values()}


def connected_hosts(pid: int, port: int) -> set[str]:
    """The hosts at which a process has connections to this port."""
    command = ["ss", "--tcp", "--numeric", "--processes", "state", "established"]
    sockets = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    return set(re.findall(rf"([\d.]+):{port} +users:.*pid={pid},", sockets))
