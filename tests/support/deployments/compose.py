"""Does with cluster/compose.yaml what Docker Compose would, except for nginx."""

from __future__ import annotations

import signal
from pathlib import Path

from image import Container, read_yaml
from network import Host, Network
from nodes import TIMEOUT_SECS, wait_until
from report import expect_equal


class Compose:
    nodes = ("one", "two", "three")
    connectors = ("connector", "connector-two")
    address_for_apps = "sojourn-redis:6379"

    def __init__(self, network: Network, volumes: Path) -> None:
        self.network = network
        self.binary = network.binary
        # variables that replace those of the file, in the nodes that start from now on
        self.overrides: dict[str, str] = {}
        self._volumes = volumes
        self._running: dict[str, Container] = {}
        self._services = read_yaml("compose.yaml")[0]["services"]
        volumes.mkdir()

    def add_host(self, name: str) -> Host:
        return self.network.add_host(name, resolver_options="options ndots:0")

    def host(self, name: str) -> Host:
        return self._running[name].host

    def create(self) -> None:
        for name in self.nodes:
            self.start(name)
        self.wait_until_ready("one")
        self._run_once("token")
        wait_until("all nodes vote", self.host("one").has_three_voters)
        for name in self.nodes:
            self.wait_until_ready(name)

    def start_connector(self) -> Host:
        """Returns a host for an app that uses it."""
        (token_service,) = self._services["connector"]["depends_on"]
        self._run_once(token_service)
        for name in self.connectors:
            self.start(name)
            self.wait_until_ready(name)
        return self.add_host("shop")

    def stop_connector(self) -> None:
        for name in self.connectors:
            self.stop(name, signal.SIGTERM)

    def start(self, name: str) -> None:
        service = self._services[name]
        assert "ports" not in service, f"{name} publishes a port"
        host = self.add_host(name)
        host.install(self.binary)
        mounts = [volume.split(":") for volume in service["volumes"]]
        volumes = {path: self._volumes / volume for volume, path in mounts}
        variables = {**service.get("environment", {}), **self.overrides}
        self._running[name] = Container(host, service["command"], variables, volumes)
        self._publish(self._names_of(name))

    def stop(self, name: str, how: signal.Signals) -> None:
        self._running[name].stop(how)
        del self._running[name]
        self._publish(self._names_of(name))

    def wait_until_ready(self, name: str) -> None:
        of_image = {"test": ["CMD", "sojourn", "healthcheck"]}
        _, *command = self._services[name].get("healthcheck", of_image)["test"]
        wait_until(f"{name} is healthy", lambda: self.host(name).accepts(*command))

    def _run_once(self, name: str) -> None:
        self.start(name)
        expect_equal(self._running[name].process.wait(TIMEOUT_SECS), 0)
        self.stop(name, signal.SIGKILL)

    def _names_of(self, service: str) -> list[str]:
        networks = self._services[service]["networks"]
        aliases = networks["fleet"]["aliases"] if isinstance(networks, dict) else []
        assert service in self.connectors or not aliases, f"{service} has the name of the connector"
        return [service, *aliases]

    def _publish(self, names: list[str]) -> None:
        """Docker's DNS lists the containers that are running, healthy or not."""
        for name in names:
            services = [service for service in self._running if name in self._names_of(service)]
            self.network.dns.publish(name, [self.host(service).address for service in services])
