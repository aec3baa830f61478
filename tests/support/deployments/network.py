"""Hosts on one bridge. Each has its own network namespace, /etc and /var/lib, so settings run with their real ports."""

from __future__ import annotations

import itertools
import os
import shutil
import subprocess
from ipaddress import IPv4Address
from pathlib import Path

from name_server import NameServer
from nodes import TIMEOUT_SECS, Refused

ROOT = Path(__file__).resolve().parents[3]
# of the test itself and its DNS server
OWN_ADDRESS = "10.0.0.1"
# the guides use the addresses below this one
FIRST_FREE_ADDRESS = IPv4Address("10.0.1.1")
LOG_LINES = 8
# `cat` keeps the namespaces alive
HOLD_NAMESPACES = 'hostname "$0"; mount --bind etc /etc; mount --bind lib /var/lib; echo ready; exec cat'


def ip(arguments: str) -> None:
    subprocess.run(["ip", *arguments.split()], check=True)


class Network:
    def __init__(self, folder: Path, binary: Path, node_modules: Path) -> None:
        self.folder = folder
        self.binary = binary
        self.node_modules = node_modules
        self._numbers = itertools.count()
        # never change the network of the machine
        links = subprocess.check_output(["ip", "-oneline", "link", "show", "up"], text=True)
        assert not links, "this needs a network namespace of its own; hint: run tests/programs"
        ip("link set lo up")
        # a bridge without an address of its own would take that of a port, and lose it with that port
        ip("link add hosts address 02:00:00:00:00:01 up type bridge")
        ip(f"address add {OWN_ADDRESS}/16 dev hosts")
        self.dns = NameServer(OWN_ADDRESS)

    def add_host(self, name: str, address: str | None = None, resolver_options: str = "") -> Host:
        """Without `address`, the host gets one that no other has had."""
        number = next(self._numbers)
        return Host(self, name, f"host{number}", address or str(FIRST_FREE_ADDRESS + number), resolver_options)

    def add_virtual_address(self) -> str:
        """A further address at which the test itself can listen."""
        address = str(FIRST_FREE_ADDRESS + next(self._numbers))
        ip(f"address add {address}/16 dev hosts")
        return address

    def print_logs(self) -> None:
        for log in sorted(self.folder.glob("*.log")):
            for line in log.read_text(errors="replace").splitlines()[-LOG_LINES:]:
                print(f"        {log.stem}: {line[:240]}")


class Host:
    def __init__(self, network: Network, name: str, link: str, address: str, resolver_options: str) -> None:
        self.name = name
        self.address = address
        self.folder = network.folder / link
        self.log = network.folder / f"{name}.log"
        self.environment = {
            "PATH": f"{self.folder}/bin:{os.environ['PATH']}",
            "HOME": str(self.folder),
        }
        self._link = link
        self._create_files(resolver_options)
        (self.folder / "node_modules").symlink_to(network.node_modules)
        self.install(network.binary)
        command = ["unshare", "--net", "--mount", "--uts", "sh", "-ec", HOLD_NAMESPACES, name]
        self._holder = subprocess.Popen(command, cwd=self.folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self._holder.stdout and self._holder.stdout.readline(), f"cannot create the namespaces of {name}"
        ip(f"link add {link} master hosts up type veth peer name eth0 netns {self._holder.pid}")
        self.run("sh", "-ec", f"ip link set lo up; ip address add {address}/16 dev eth0; ip link set eth0 up")

    def _create_files(self, resolver_options: str) -> None:
        for folder in ["bin", "lib", "etc/systemd/system"]:
            (self.folder / folder).mkdir(parents=True)
        for file in ["passwd", "group", "ld.so.cache"]:
            shutil.copy(f"/etc/{file}", self.folder / "etc")
        self.write("etc/hosts", "127.0.0.1 localhost\n")
        self.write("etc/nsswitch.conf", "hosts: files dns\n")
        self.write("etc/resolv.conf", f"nameserver {OWN_ADDRESS}\n{resolver_options}\n")

    def write(self, path: str, text: str) -> Path:
        """`path` is relative to the home directory, in which `etc` is the host's /etc."""
        file = self.folder / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def install(self, binary: Path) -> None:
        """Makes this the command `sojourn`."""
        link = self.folder / "bin/sojourn"
        link.unlink(missing_ok=True)
        link.symlink_to(binary)

    def enter(self, *command: str) -> list[str]:
        return ["nsenter", f"--target={self._holder.pid}", "--net", "--mount", "--uts", "--wd", *command]

    def start(self, *command: str) -> subprocess.Popen[bytes]:
        with self.log.open("ab") as log:
            return subprocess.Popen(
                self.enter(*command), env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def execute(self, *command: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        """Runs a command, which may fail."""
        return subprocess.run(
            self.enter(*command),
            env=self.environment,
            input=stdin,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_SECS,
            check=False,
        )

    def run(self, *command: str, stdin: str = "") -> str:
        """Returns the output of a command, or raises `Refused`."""
        done = self.execute(*command, stdin=stdin)
        if done.returncode != 0:
            raise Refused(f"`{' '.join(command)}` fails on {self.name}: {done.stdout}{done.stderr}")
        return done.stdout.strip()

    def accepts(self, *command: str) -> bool:
        return self.execute(*command).returncode == 0

    def has_three_voters(self) -> bool:
        members = self.execute("sojourn", "cluster", "status", "--json").stdout
        return '"leader"' in members and members.count('"voter"') == 2

    def unplug(self) -> None:
        """Drops all packets from and to the host, without telling it."""
        ip(f"link set {self._link} nomaster")

    def plug_in(self) -> None:
        ip(f"link set {self._link} master hosts")

    def remove(self) -> None:
        ip(f"link delete {self._link}")
        self._holder.communicate()
