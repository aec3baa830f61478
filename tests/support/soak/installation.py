"""Three nodes behind HAProxy, a site, and the services of the fleet guide, with what an operator does to them."""

import os
import secrets
import signal
import subprocess
from dataclasses import dataclass

from manual import ROOT, code_block, replace, with_retries
from nodes import free_ports, is_listening, new_member, wait_until

from cluster import HOSTS, Cluster, Route, start_haproxy

# only for the header `Host`: nothing connects to this port
SIGN_IN_HOST = "id.fleet.localhost:3000"
APP_HOST = "app.fleet.localhost:3000"
SITE_HOST = "till.fleet.localhost:3000"
SITE_ADDRESS = "127.0.0.10"
SERVICES = ["users", "projects"]
INSTANCES_PER_SERVICE = 2
PASSWORD = "a-long-and-unusual-passphrase"
IDLE_SECS = 40


@dataclass
class Instance:
    port: int
    process: subprocess.Popen

    def flag(self):
        return f"--upstream=http://127.0.0.1:{self.port}"

    def stop(self):
        self.process.kill()
        self.process.wait()


class Installation:
    def __init__(self, binary, installed, folder, at_end):
        self._folder = folder
        self._at_end = at_end
        secret = secrets.token_urlsafe(32)
        common = {
            "SOJOURN_PUBLIC_URL": f"http://{SIGN_IN_HOST}",
            "SOJOURN_PROXY_NETWORKS": "127.0.0.1",
            "SOJOURN_SESSIONS_DOMAIN": "fleet.localhost",
            "SOJOURN_SESSIONS_SECRETS": secret,
            "SOJOURN_SESSIONS_IDLE": f"{IDLE_SECS}s",
            "SOJOURN_SESSIONS_MEMORY_MAX": "100MiB",
        }
        voters = {
            **common,
            "SOJOURN_WEB_TRUSTED_PROXIES": "127.0.0.1",
            "SOJOURN_REDIS_TRUSTED_PROXIES": "127.0.0.1",
            "SOJOURN_BACKUP_FOLDER": str(folder / "backups"),
        }
        haproxy = code_block("docs/reference/redis-direct.md", "listen redis")
        self.cluster = Cluster(binary, folder, at_end, haproxy=haproxy, has_sentinel=True, settings=voters)
        self.steady_node, *self._restarted_nodes = self.cluster.nodes
        self.site = self._join_site(binary, common)
        self.site_address = (SITE_ADDRESS, self.cluster.ports["web"])
        self.balancer_address = self._start_balancer()
        self._service_environment = {
            "PATH": os.environ["PATH"],
            "REDIS": self.cluster.url(Route.HAPROXY, "sessions", self.cluster.add_app("sessions", ["sess:"])),
            "SECRET": secret,
        }
        (folder / "node_modules").symlink_to(installed / "node/node_modules")
        self._service_script = folder / "fleet.mjs"
        self._service_script.write_text(with_retries((ROOT / "cluster/examples/fleet.mjs").read_text()))
        self._instances = {}
        for service in SERVICES:
            self._add_service(service, APP_HOST)
        self._add_service("till", SITE_HOST, "--via=shop")

    def _join_site(self, binary, common):
        self.steady_node.run("settings", "set", "cluster.edge_stale_reads=24h")
        settings = {
            **common,
            "SOJOURN_CLUSTER_NAME": "shop",
            "SOJOURN_CLUSTER_LISTEN": "",
            "SOJOURN_REDIS_LISTEN": "",
        }
        ports = {name: port for name, port in self.cluster.ports.items() if name != "sentinel"}
        site = new_member(binary, self._folder / SITE_ADDRESS, SITE_ADDRESS, ports, settings)
        self._at_end.callback(site.stop, signal.SIGKILL)
        site.start("--learner", "--join", self.steady_node.run("cluster", "token"))
        return site

    def _start_balancer(self):
        [port] = free_ports(1)
        replacements = {
            ":443 ssl crt /etc/haproxy/id.example.com.pem alpn h2,http/1.1": f"127.0.0.1:{port}",
            "X-Forwarded-Proto https": "X-Forwarded-Proto http",
            "id.example.com": SIGN_IN_HOST,
            **{f"{machine}:3000": f"{host}:{self.cluster.ports['web']}" for machine, host in HOSTS.items()},
        }
        settings = code_block("docs/operate/load-balancers.md", "backend sojourn")
        start_haproxy(replace(settings, replacements), port, self._folder, self._at_end)
        return ("127.0.0.1", port)

    def _add_service(self, service, host, *flags):
        upstreams = self._start_instances(service, version=1)
        route = [f"--url=http://{host}/{service}", f"--health=/{service}/healthz", "--allow=staff"]
        self.steady_node.run("app", "add", service, *route, *upstreams, *flags)

    def _start_instances(self, service, version):
        """Returns the flags that make them the upstreams."""
        self._instances[service] = [self._start_instance(service, version) for _ in range(INSTANCES_PER_SERVICE)]
        return [instance.flag() for instance in self._instances[service]]

    def _start_instance(self, service, version):
        [port] = free_ports(1)
        environment = {**self._service_environment, "SERVICE": service, "VERSION": str(version), "PORT": str(port)}
        command = ["node", self._service_script]
        with (self._folder / "services.log").open("a") as log:
            process = subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL, stderr=log)
        instance = Instance(port, process)
        self._at_end.callback(instance.stop)
        wait_until(f"the service {service} listens", lambda: is_listening(port))
        return instance

    def add_user(self, email):
        self.steady_node.run("user", "add", email, "--group=staff", "--password-stdin", stdin=PASSWORD)

    def deploy(self, cycle):
        services = list(self._instances)
        service = services[cycle % len(services)]
        previous = self._instances[service]
        upstreams = self._start_instances(service, version=cycle + 2)
        self.steady_node.run("app", "set", service, *upstreams, "--wait")
        for instance in previous:
            instance.stop()
        return f"deployed {service}"

    def back_up(self, _cycle):
        self.steady_node.run("backup", "--now")
        latest = max((self._folder / "backups").glob("*.backup"))
        self.steady_node.run("backup", "--check", str(latest))
        return "wrote and checked a backup"

    def restart(self, cycle):
        """One node stops as the leader and the other as a follower, so the steady node has both roles too."""
        node = self._restarted_nodes[cycle % 2]
        self.steady_node.hand_over(node if cycle % 2 == 0 else self.steady_node)
        role = "the leader" if self.cluster.leader() is node else "a follower"
        node.stop(signal.SIGTERM)
        node.start()
        return f"restarted {node.address('CLUSTER')}, {role}"
