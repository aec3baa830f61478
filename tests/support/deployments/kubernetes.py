"""Does with cluster/kubernetes.yaml and kubernetes-app.yaml what Kubernetes would: pods, probes, names and Services."""

from __future__ import annotations

import http.client
import random
import signal
import socket
import threading
import time
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

from image import Container, read_yaml
from network import Host, Network
from nodes import wait_until

DOMAIN = "default.svc.cluster.local"
RESOLVER_OPTIONS = f"search {DOMAIN} svc.cluster.local cluster.local\noptions ndots:5"
# the default of Kubernetes
PROBE_TIMEOUT_SECS = 1


class Pod:
    def __init__(self, container: Container, spec: Any) -> None:
        self.container = container
        self.ports: dict[str, int] = {port["name"]: port["containerPort"] for port in spec["ports"]}
        self.is_ready = False
        self.is_terminating = False
        self._spec = spec
        threading.Thread(target=self._probe_readiness, daemon=True).start()

    def passes(self, probe: str) -> bool:
        target = self._spec[probe]["httpGet"]
        port = self.ports[target["port"]]
        connection = http.client.HTTPConnection(self.container.host.address, port, timeout=PROBE_TIMEOUT_SECS)
        try:
            connection.request("GET", target["path"])
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()

    def _probe_readiness(self) -> None:
        probe = self._spec["readinessProbe"]
        failures = 0
        while self.container.process.poll() is None:
            failures = 0 if self.passes("readinessProbe") else failures + 1
            if failures == 0 or failures >= probe["failureThreshold"]:
                self.is_ready = failures == 0
            time.sleep(probe["periodSeconds"])


class Kubernetes:
    nodes = ("sojourn-0", "sojourn-1", "sojourn-2")
    address_for_apps = "127.0.0.1:3003"

    def __init__(self, network: Network, volumes: Path) -> None:
        self.network = network
        self.binary = network.binary
        # how long DNS keeps the address of a pod that was replaced
        self.cache_secs = 0.0
        # variables that replace those of the file, in the nodes that start from now on
        self.overrides: dict[str, str] = {}
        self.pods: dict[str, Pod] = {}
        self._volumes = volumes
        self._service_links: dict[str, str] = {}
        self._sidecars: list[Container] = []
        self._read_file()
        volumes.mkdir()
        for name, service in self._services.items():
            if service.get("clusterIP") != "None":
                self._create_service(name, service)

    def _read_file(self) -> None:
        objects = read_yaml("kubernetes.yaml")
        self._services = {each["metadata"]["name"]: each["spec"] for each in objects if each["kind"] == "Service"}
        self._set = next(each["spec"] for each in objects if each["kind"] == "StatefulSet")
        for service in self._services.values():
            assert service["selector"] == self._set["template"]["metadata"]["labels"]
            assert service.get("type", "ClusterIP") == "ClusterIP", "a service is exposed"
        # no node can become ready before it has found another one
        assert self._services[self._set["serviceName"]]["publishNotReadyAddresses"]

    def add_host(self, name: str) -> Host:
        return self.network.add_host(name, resolver_options=RESOLVER_OPTIONS)

    def host(self, name: str) -> Host:
        return self.pods[name].container.host

    def create(self) -> None:
        for name in self.nodes:
            self.start(name)
        self.wait_until_ready("sojourn-0")
        self.store_join_token(self.host("sojourn-0").run("sojourn", "cluster", "token", "--uses", "2"))
        wait_until("all nodes vote", self.host("sojourn-0").has_three_voters)
        for name in self.nodes:
            self.wait_until_ready(name)

    def store_join_token(self, token: str) -> None:
        secret = self._volumes / "join/new"
        secret.touch(mode=0o440)
        secret.write_text(token)
        secret.rename(secret.with_name("token"))

    def scale(self, replicas: int) -> None:
        """Keeps the volumes of the pods that it deletes."""
        wanted = [f"sojourn-{number}" for number in range(replicas)]
        for name in set(self.pods) - set(wanted):
            self.stop(name, signal.SIGTERM)
        for name in set(wanted) - set(self.pods):
            self.start(name)

    def volume(self, name: str) -> Path:
        return self._volumes / name

    def start_connector(self) -> Host:
        """Starts the sidecar of an app's pod. Returns the pod once the app may start."""
        (deployment,) = read_yaml("kubernetes-app.yaml")
        (sidecar,) = deployment["spec"]["template"]["spec"]["initContainers"]
        assert sidecar["restartPolicy"] == "Always", "the app would wait for the connector to end"
        (mount,) = sidecar["volumeMounts"]
        secret = self._volumes / mount["name"]
        secret.mkdir(exist_ok=True)
        (secret / "token").write_text(self.host("sojourn-0").run("sojourn", "cluster", "token", "--connector"))
        host = self.add_host("shop")
        self._sidecars.append(Container(host, sidecar["args"], self._service_links, {mount["mountPath"]: secret}))
        for probe in ["startupProbe", "readinessProbe"]:
            wait_until(f"the sidecar passes its {probe}", partial(host.accepts, *sidecar[probe]["exec"]["command"]))
        return host

    def stop_connector(self) -> None:
        self._sidecars.pop().stop(signal.SIGTERM)

    def start(self, name: str) -> None:
        spec = self._set["template"]["spec"]["containers"][0]
        host = self.add_host(name)
        host.install(self.binary)
        # the only variable without a value is the name of the pod
        variables = {each["name"]: each.get("value", name).replace("$(POD)", name) for each in spec["env"]}
        claims = [claim["metadata"]["name"] for claim in self._set["volumeClaimTemplates"]]
        volumes = {
            mount["mountPath"]: self._volumes / (name if mount["name"] in claims else mount["name"])
            for mount in spec["volumeMounts"]
        }
        self.network.dns.publish(f"{name}.{self._set['serviceName']}.{DOMAIN}", [host.address], self.cache_secs)
        variables = {**self._service_links, **variables, **self.overrides}
        self.pods[name] = Pod(Container(host, spec["args"], variables, volumes), spec)
        self._publish_pods()

    def stop(self, name: str, how: signal.Signals) -> None:
        self.pods[name].is_terminating = True
        self.pods[name].container.stop(how)
        del self.pods[name]
        self._publish_pods()

    def wait_until_ready(self, name: str) -> None:
        wait_until(f"{name} is ready", lambda: self.pods[name].is_ready, self.cache_secs + 90)

    def _publish_pods(self) -> None:
        """The name of the headless Service has the addresses of all pods."""
        addresses = [self.host(name).address for name in self.pods]
        self.network.dns.publish(f"{self._set['serviceName']}.{DOMAIN}", addresses, self.cache_secs)

    def _create_service(self, name: str, service: Any) -> None:
        (port,) = service["ports"]
        address = self.network.add_virtual_address()
        self.network.dns.publish(f"{name}.{DOMAIN}", [address])
        self._service_links.update(service_links(name, address, port["name"], port["port"]))
        listener = socket.create_server((address, port["port"]))
        arguments = (listener, port["targetPort"], service.get("publishNotReadyAddresses", False))
        threading.Thread(target=self._balance, args=arguments, daemon=True).start()

    def _balance(self, listener: socket.socket, port: str, lists_all: bool) -> None:
        """Like kube-proxy, this sends a connection to one random endpoint, and tries no other."""
        while True:
            client, _ = listener.accept()
            pods = [pod for pod in list(self.pods.values()) if port in pod.ports and not pod.is_terminating]
            endpoints = [(pod.container.host.address, pod.ports[port]) for pod in pods if pod.is_ready or lists_all]
            if endpoints:
                threading.Thread(target=relay, args=(client, random.choice(endpoints)), daemon=True).start()
            else:
                client.close()


def service_links(service: str, address: str, port_name: str, port: int) -> dict[str, str]:
    """The variables that every pod gets for a service. Those of ours look like settings: SOJOURN_REDIS_PORT."""
    url = f"tcp://{address}:{port}"
    values = {
        "SERVICE_HOST": address,
        "SERVICE_PORT": str(port),
        f"SERVICE_PORT_{port_name}": str(port),
        "PORT": url,
        f"PORT_{port}_TCP": url,
        f"PORT_{port}_TCP_PROTO": "tcp",
        f"PORT_{port}_TCP_PORT": str(port),
        f"PORT_{port}_TCP_ADDR": address,
    }
    return {f"{service}_{suffix}".upper().replace("-", "_"): value for suffix, value in values.items()}


def relay(client: socket.socket, endpoint: tuple[str, int]) -> None:
    with client, suppress(OSError), socket.create_connection(endpoint) as server:
        threading.Thread(target=copy_stream, args=(client, server), daemon=True).start()
        copy_stream(server, client)


def copy_stream(source: socket.socket, target: socket.socket) -> None:
    with suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with suppress(OSError):
        target.shutdown(socket.SHUT_WR)
