"""RabbitMQ's management page behind nginx and behind Caddy. Its paths name the default virtual host as %2F."""

import base64
import secrets

import settings
from browser import Browser
from checks import expect, expect_equal, expect_page
from node import ADA, NodeWithPeople
from nodes import is_listening
from proxies import start_caddy, start_nginx

VERSION = "4.2.5"
NODE_NAME = "rabbit@localhost"

# flags for Erlang; each keeps one socket off the other interfaces
LOOPBACK_ONLY = [
    "-start_epmd false",
    "-kernel inet_dist_use_interface {127,0,0,1}",
    # the library for syslog opens its socket even if nothing is logged there
    "-syslog protocol {rfc3164,udp,[{ip,{127,0,0,1}}]}",
]


def check_behind_proxies(stage, checks):
    commands = stage.installer.from_conda_forge("rabbitmq-server", VERSION)
    nginx_port = stage.free_port()
    caddy_port = stage.free_port()
    node = NodeWithPeople(stage, [nginx_port, caddy_port])
    rabbit = RabbitMq(stage, commands)

    start_nginx(stage, node, nginx_port, rabbit.port)
    _check_behind(checks, "RabbitMQ behind nginx", f"http://localhost:{nginx_port}", node, rabbit)
    start_caddy(stage, node, caddy_port, rabbit.port)
    _check_behind(checks, "RabbitMQ behind Caddy", f"http://localhost:{caddy_port}", node, rabbit)


def _check_behind(checks, way, url, node, rabbit):
    browser = Browser()

    def ask(path):
        page = browser.send(url + path, rabbit.script_headers)
        expect_page(page, url + path)
        return page.json()

    with checks.that(f"{way}: a guest is sent to the sign-in"):
        node.expect_sign_in_page(Browser().open(f"{url}/"))

    with checks.that(f"{way}: RabbitMQ's password alone does not open the API"):
        expect_page(Browser().send(f"{url}/api/whoami", rabbit.script_headers), f"{url}/api/whoami", status=401)

    with checks.that(f"{way}: after the sign-in, the page opens"):
        page = node.sign_in(browser, f"{url}/", ADA)
        expect_page(page, f"{url}/")
        expect("<title>RabbitMQ Management</title>" in page.text, f"this is another page: {page}")

    with checks.that(f"{way}: the page signs in to RabbitMQ with its own password"):
        expect_equal(ask("/api/whoami")["name"], "operator")

    with checks.that(f"{way}: /api/vhosts/%2F answers"):
        expect_equal(ask("/api/vhosts/%2F")["name"], "/")

    with checks.that(f"{way}: /api/queues/%2F answers"):
        expect_equal(ask("/api/queues/%2F"), [])


class RabbitMq:
    def __init__(self, stage, commands):
        self.port = stage.free_port()
        password = secrets.token_hex(16)
        # what the script of the management page sends
        self.script_headers = {
            "Accept": "*/*",
            "Authorization": "Basic " + base64.b64encode(f"operator:{password}".encode()).decode(),
        }

        home = stage.home("rabbitmq")
        text = settings.substitute(settings.block("RabbitMQ", "ini"), {"9000": self.port, "PASSWORD": password})
        home.add_to_path(commands)
        home.environment.update(
            RABBITMQ_NODENAME=NODE_NAME,
            # if Erlang starts without a name, RabbitMQ tries the port for other nodes on all interfaces
            RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=f"-sname {NODE_NAME}",
            RABBITMQ_CONFIG_FILE=str(home.write("rabbitmq.conf", text + "listeners.tcp = none\n")),
            RABBITMQ_ENABLED_PLUGINS_FILE=str(home.write("enabled_plugins", "[rabbitmq_management].\n")),
            RABBITMQ_MNESIA_BASE=str(home.folder / "data"),
            RABBITMQ_LOG_BASE=str(home.folder / "log"),
            RABBITMQ_LOGS="-",
            ERL_EPMD_PORT=str(_start_epmd(stage, commands)),
            ERL_AFLAGS=" ".join(LOOPBACK_ONLY),
        )
        whoami = f"http://localhost:{self.port}/api/whoami"
        home.start(
            commands.parent / "lib/rabbitmq/sbin/rabbitmq-server",
            until=lambda: Browser().send(whoami, self.script_headers).status == 200,
        )


def _start_epmd(stage, commands):
    """Starts Erlang's name server, and returns its port. Erlang itself would start a daemon on all interfaces."""
    port = stage.free_port()
    home = stage.home("epmd")
    home.start(commands / "epmd", "-address", "127.0.0.1", "-port", str(port), until=lambda: is_listening(port))
    return port
