"""Somebody who follows the manual on servers: runs its shell blocks, and does what apt and systemd would do."""

from __future__ import annotations

import re
import shlex
import signal
import subprocess
from dataclasses import dataclass

from network import ROOT, Host, Network
from nodes import TIMEOUT_SECS, Refused, wait_until

PASSWORD = "a long and unusual passphrase"
# the libraries are in each host's home directory already
NPM = "npm() { :; }"


@dataclass
class Block:
    # the words after `sh`, such as on=node1; tests/manual/guides.rs explains them
    options: dict[str, str]
    script: str


def read_blocks(page: str, heading: str = "") -> list[Block]:
    """The shell blocks of a page, or of one of its sections."""
    text = (ROOT / page).read_text()
    if heading:
        text = text.split(f"\n## {heading}\n")[1].partition("\n## ")[0]
    blocks = re.findall(r"(?ms)^```sh\b([^\n]*)\n(.*?)^```$", text)
    return [Block(dict(word.split("=") for word in info.split()), script) for info, script in blocks]


class Server:
    def __init__(self, host: Host) -> None:
        self.host = host
        self._units: dict[str, subprocess.Popen[bytes]] = {}
        self._masked_units: set[str] = set()
        host.write(".variables", "")

    def follow(self, script: str) -> str:
        """Runs a block, and returns what it prints."""
        script = script.replace("/usr/share/doc/sojourn/examples", str(ROOT / "cluster/examples"))
        output = ""
        for part in re.split(r"(?m)^((?:systemctl|apt install) .*)$", script):
            if part.startswith("apt install ./sojourn"):
                self._install_package()
            elif part.startswith("systemctl mask "):
                self._masked_units.add(part.split()[-1])
            elif part.startswith("systemctl restart "):
                self.stop_unit(part.split()[-1], signal.SIGTERM)
                self.start_unit(part.split()[-1])
            elif part.startswith(("systemctl start ", "systemctl enable --now ")):
                self.start_unit(part.split()[-1])
            elif part.startswith("systemctl stop "):
                self.stop_unit(part.split()[-1], signal.SIGTERM)
            else:
                output += self._run_in_shell(part)
        return output.strip()

    def _install_package(self) -> None:
        if "sojourn" not in self._masked_units:
            for folder in ["sojourn", "sojourn-backups"]:
                (self.host.folder / "lib" / folder).mkdir(mode=0o700)
            self.start_unit("sojourn")

    def _run_in_shell(self, script: str) -> str:
        """Keeps the variables for the next block. The output goes to a file, because a job may outlive the shell."""
        script = f"set -a\nsource ~/.variables\n{NPM}\n{script}\nexport -p > ~/.variables"
        output = self.host.write(".output", "")
        shell = self.host.start("bash", "-euo", "pipefail", "-c", f"exec > ~/.output\n{script}")
        if shell.wait(TIMEOUT_SECS) != 0:
            raise Refused(f"this fails on {self.host.name}:\n{script}")
        return output.read_text()

    def start_unit(self, unit: str) -> None:
        if unit == "sojourn":
            # what cluster/sojourn.service runs
            command = ["sojourn", "serve", "--config", "/etc/sojourn/sojourn.toml", "--data", "/var/lib/sojourn"]
            if (self.host.folder / "etc/credstore/sojourn.join").exists():
                command += ["--join-file", "/etc/credstore/sojourn.join"]
            if (self.host.folder / "etc/systemd/system/sojourn.service.d/learner.conf").exists():
                command += ["--learner"]
            self._units[unit] = self.host.start(*command)
            wait_until(f"{self.host.name} is ready", lambda: self.host.accepts("sojourn", "healthcheck"))
            return
        if unit == "sojourn-connect":
            # what cluster/sojourn-connect.service runs
            command = ["sojourn", "connect", "--token-file", "/etc/credstore/sojourn.connect"]
            self._units[unit] = self.host.start("env", "FDSTORE=1", *command)
            return
        text = (self.host.folder / f"etc/systemd/system/{unit}.service").read_text()
        settings = dict(re.findall(r"(?m)^(\w+)=(.*)$", text))
        (self.host.folder / "lib" / settings["StateDirectory"]).mkdir(mode=0o700, exist_ok=True)
        self._units[unit] = self.host.start(*shlex.split(settings["ExecStart"].removeprefix("/usr/bin/")))

    def stop_unit(self, unit: str, how: signal.Signals) -> None:
        process = self._units.pop(unit)
        process.send_signal(how)
        process.wait(TIMEOUT_SECS)

    def add_staff(self, email: str) -> None:
        self.host.run("sojourn", "group", "add", "staff")
        self.host.run("sojourn", "user", "add", email, "--group", "staff", "--password-stdin", stdin=PASSWORD)


class Reader:
    def __init__(self, network: Network, addresses: dict[str, str]) -> None:
        self.servers = {name: Server(network.add_host(name, address)) for name, address in addresses.items()}
        self._clipboard: dict[str, str] = {}

    def follow(self, block: Block) -> str:
        """Returns what the block prints on its last server."""
        script = re.sub(r"PASTE_(\w+)", lambda found: self._clipboard[found[1]], block.script)
        outputs = [self.servers[name].follow(script) for name in block.options["on"].split(",")]
        if "prints" in block.options:
            self._clipboard[block.options["prints"]] = outputs[-1]
        return outputs[-1]


class Certificate:
    """One for all hosts below example.com. It replaces automatic certificates, which tests/slow covers."""

    def __init__(self, network: Network) -> None:
        self.file = network.folder / "cert.pem"
        key = network.folder / "key.pem"
        request = "openssl req -x509 -newkey rsa:2048 -nodes -days 90 -subj /CN=example.com"
        names = ["-addext", "subjectAltName=DNS:*.example.com"]
        subprocess.run([*request.split(), *names, "-keyout", key, "-out", self.file], check=True, capture_output=True)
        self.web_settings = f'tls_cert = "{self.file}"\ntls_key = "{key}"'

    def server_settings(self, host: Host) -> str:
        """The file of a node that serves HTTPS itself, and has apps on its own machine."""
        return f"""
            public_url = "https://id.example.com"
            proxy.networks = ["127.0.0.1"]
            cluster.listen = "{host.address}:3001"
            [web]
            listen = "0.0.0.0:443"
            {self.web_settings}
        """


class Browser:
    """curl with a cookie jar."""

    def __init__(self, host: Host, certificate: Certificate) -> None:
        self._host = host
        self._certificate = certificate

    def open(self, server: str, url: str, *options: str) -> str:
        """Returns the page at which the redirects end. All names lead to the IP address `server`."""
        curl = ["curl", "-sSL", "--max-time", "15", "-b", "jar", "-c", "jar", "-H", "Accept: text/html"]
        route = ["--cacert", str(self._certificate.file), "--connect-to", f"::{server}:"]
        return self._host.run(*curl, *route, *options, url)

    def submit(self, server: str, url: str, form: str = "") -> str:
        origin = "/".join(url.split("/")[:3])
        return self.open(server, url, "-H", f"Origin: {origin}", "--data", form)

    def sign_in(self, server: str, email: str) -> None:
        self.submit(server, "https://id.example.com/login", f"email={email}&password={PASSWORD.replace(' ', '+')}")
