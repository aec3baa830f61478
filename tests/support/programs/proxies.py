"""Starts nginx and Caddy with the project's examples. Only addresses and the paths of temporary files change."""

import re

from checks import expect_equal
from nodes import is_listening
from settings import substitute


def read_example(stage, name):
    return (stage.examples / name).read_text(encoding="utf-8")


def upstreams(node, service_port):
    """Replacements for the addresses that all examples give to Sojourn and to the service."""
    return {"127.0.0.1:3000": node.web_address, "127.0.0.1:9000": f"127.0.0.1:{service_port}"}


def start_nginx(stage, node, port, service_port):
    nginx = stage.installer.from_debian("nginx", "usr/sbin/nginx")
    home = stage.home("nginx")
    replacements = {
        **upstreams(node, service_port),
        "127.0.0.1:8081": f"127.0.0.1:{port}",
        "app.example.com": "localhost",
        "/tmp/": f"{home.folder}/",
    }
    text = substitute(read_example(stage, "nginx-auth.conf"), replacements)
    expect_equal(set(re.findall(r"(?m)^\s*listen\s+([^\s;]+)", text)), {f"127.0.0.1:{port}"})
    file = home.write("nginx.conf", text)
    home.start(nginx, "-p", home.folder, "-c", file, "-e", "stderr", until=lambda: is_listening(port))


def start_caddy(stage, node, port, service_port):
    caddy = stage.installer.from_debian("caddy", "usr/bin/caddy")
    home = stage.home("caddy")
    replacements = {
        **upstreams(node, service_port),
        # with `http://`, Caddy orders no certificate; without `bind`, it listens on all interfaces
        "app.example.com {": f"http://localhost:{port} {{\n\tbind 127.0.0.1",
    }
    file = home.write("Caddyfile", substitute(read_example(stage, "Caddyfile"), replacements))
    home.start(caddy, "run", "--config", file, "--adapter", "caddyfile", until=lambda: is_listening(port))
