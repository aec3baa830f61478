"""Three nodes, and the routes on which apps reach them.

The nodes have the same ports at three addresses of loopback, as they would on three machines.
"""

import os
import shutil
import subprocess
import sys
from enum import Enum
from urllib.parse import urlsplit

from manual import replace
from nodes import (
    Connector,
    find_leader,
    free_ports,
    is_listening,
    new_member,
    start_cluster,
    wait_until,
)

# the machines of the manual, and the addresses that stand for them
HOSTS = {"10.0.0.7": "127.0.0.7", "10.0.0.8": "127.0.0.8", "10.0.0.9": "127.0.0.9"}
# the apps resolve this name to all three addresses
DNS_NAME = "nodes.localhost"


class Route(Enum):
    HAPROXY = "HAProxy"
    DNS = "DNS"
    SENTINEL = "Sentinel"
    FIRST_NODE = "one node"
    CONNECTOR = "connector"
    OWN_SERVER = "own server"


def _create_certificate(folder):
    """Returns the settings with which a node uses it."""
    names = ",".join([f"DNS:{DNS_NAME}", "IP:127.0.0.1", *(f"IP:{host}" for host in HOSTS.values())])
    command = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    command += [
        "-subj",
        f"/CN={DNS_NAME}",
        "-addext",
        f"subjectAltName={names}",
        "-out",
        "cert.pem",
        "-keyout",
        "key.pem",
    ]
    subprocess.run(command, cwd=folder, capture_output=True, check=True)
    return {"SOJOURN_REDIS_TLS_CERT": str(folder / "cert.pem"), "SOJOURN_REDIS_TLS_KEY": str(folder / "key.pem")}


def start_haproxy(settings, port, folder, at_end):
    file = folder / f"haproxy-{port}.cfg"
    file.write_text("global\n    maxconn 400\n" + settings)
    haproxy = shutil.which("haproxy", path=os.environ["PATH"] + ":/usr/sbin")
    if not haproxy:
        sys.exit("haproxy is missing; hint: tests/all installs it")
    process = subprocess.Popen([haproxy, "-db", "-q", "-f", file])
    at_end.callback(process.wait)
    at_end.callback(process.kill)
    wait_until("HAProxy listens", lambda: is_listening(port))
    return process


class Cluster:
    hosts = HOSTS

    def __init__(self, program, folder, at_end, *, haproxy=None, has_sentinel=False, has_tls=False, settings=None):
        """`haproxy` has the settings of the load balancer, if there is to be one. `settings` go to each node."""
        self.folder = folder
        services = ["web", "cluster", "redis", "balancer"]
        if has_sentinel:
            services.append("sentinel")
        self.ports = dict(zip(services, free_ports(len(services))))
        settings = {"SOJOURN_PUBLIC_URL": "http://localhost:3000", **(settings or {})}
        if has_tls:
            settings.update(_create_certificate(folder))
        self.certificate = settings.get("SOJOURN_REDIS_TLS_CERT")
        self.nodes = [self._new_node(program, host, settings) for host in self.hosts.values()]
        start_cluster(self.nodes, at_end)
        if haproxy:
            self.start_balancer(haproxy, self.ports["balancer"], at_end)

    def _new_node(self, program, host, settings):
        return new_member(program, self.folder / host, host, self.ports, settings)

    def start_balancer(self, settings, port, at_end):
        replacements = {f"{machine}:6379": f"{host}:{self.ports['redis']}" for machine, host in self.hosts.items()}
        replacements["bind :6379"] = f"bind 127.0.0.1:{port}"
        replacements["port 3000"] = f"port {self.ports['web']}"
        return start_haproxy(replace(settings, replacements), port, self.folder, at_end)

    def start_connector(self, at_end):
        [self.ports["connector"]] = free_ports(1)
        Connector(self.nodes[0].binary, self.nodes[0], self.ports["connector"], at_end)

    def add_app(self, name, prefixes=()):
        """Returns the app's password. An app without prefixes gets a namespace."""
        if not prefixes:
            return urlsplit(self.nodes[0].run("app", "add", name, "--yes", "--redis")).password
        flags = [word for prefix in prefixes for word in ("--prefix", prefix)]
        return self.nodes[0].run("app", "add", name, "--yes", *flags).splitlines()[0]

    def url(self, route, name, password):
        address = {
            Route.HAPROXY: f"127.0.0.1:{self.ports['balancer']}",
            Route.DNS: f"{DNS_NAME}:{self.ports['redis']}",
            # nothing listens here, so a client must ask Sentinel
            Route.SENTINEL: f"127.0.0.1:{self.ports['redis']}",
            Route.CONNECTOR: f"127.0.0.1:{self.ports.get('connector')}",
            Route.FIRST_NODE: self.nodes[0].address("REDIS"),
        }[route]
        scheme = "rediss" if self.certificate else "redis"
        return f"{scheme}://{name}:{password}@{address}"

    def leader(self, other_than=None):
        return find_leader([node for node in self.nodes if node is not other_than])
