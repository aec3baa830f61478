"""Traefik with the project's examples, in front of a service that shows what reaches it."""

import settings
import websocket
from browser import Browser
from checks import expect, expect_equal, expect_page
from echo import Echo
from node import ADA, BOB, NodeWithPeople
from proxies import read_example, upstreams

VERSION = "3.7.1"

# services may treat all these spellings alike
FORGED = {
    f"Remote{separator}{field}": "forged" for separator in "-_." for field in ("User", "Email", "Name", "Groups")
}


def check_as_proxy(stage, checks):
    commands = stage.installer.from_conda_forge("traefik", VERSION)
    port = stage.free_port()
    url = f"http://localhost:{port}"
    node = NodeWithPeople(stage, [port])
    echo = Echo(stage)
    _start(stage, commands, node, port, echo)

    ada = Browser()
    with checks.that("Traefik: the sign-in leads back to the page that was asked for"):
        expect_page(node.sign_in(ada, f"{url}/orders?page=2", ADA), f"{url}/orders?page=2")

    with checks.that("Traefik: the service gets the id, address, name and groups"):
        headers = _arriving_headers(ada, url)
        expect_equal(headers.get("remote-user"), node.user_id(ADA))
        expect_equal(headers.get("remote-email"), ADA.email)
        expect_equal(headers.get("remote-name"), ADA.name)
        expect_equal(headers.get("remote-groups"), ",".join(ADA.groups))

    with checks.that("Traefik: forged headers do not arrive"):
        # Bob has no groups, so no value of Sojourn covers the forged one
        bob = Browser()
        node.sign_in(bob, url, BOB)
        headers = _arriving_headers(bob, url, {**FORGED, "X-Harmless": "sent"})
        expect_equal([name for name, value in headers.items() if "forged" in value], [])
        expect_equal(headers.get("remote-email"), BOB.email)
        expect_equal(headers.get("x-harmless"), "sent")

    with checks.that("Traefik: forged headers do not let a guest in"):
        node.expect_sign_in_page(Browser().open(f"{url}/for/guest", FORGED))
        expect("/for/guest" not in echo.paths, "the request has reached the service")

    with checks.that("Traefik: a WebSocket carries a message both ways"):
        expect_equal(websocket.exchange(ada, f"{url}/live", "cheers"), (101, "cheers"))

    with checks.that("Traefik: a guest gets no WebSocket"):
        expect_equal(websocket.exchange(Browser(), f"{url}/live", "cheers"), (401, None))


def _arriving_headers(browser, url, sent=None):
    page = browser.send(f"{url}/orders", sent)
    expect_page(page, f"{url}/orders")
    return page.json()


def _start(stage, commands, node, port, echo):
    home = stage.home("traefik")
    replacements = {**upstreams(node, echo.port), "app.example.com": "localhost"}
    dynamic = home.write("dynamic.yml", settings.substitute(read_example(stage, "traefik-dynamic.yml"), replacements))
    replacements = {"127.0.0.1:8082": f"127.0.0.1:{port}", "cluster/examples/traefik-dynamic.yml": dynamic}
    text = settings.substitute(read_example(stage, "traefik.yml"), replacements)
    static = home.write("static.yml", text + "\n" + settings.block("Traefik's usage statistics", "yaml"))
    home.start(
        commands / "traefik",
        f"--configFile={static}",
        # Traefik listens before it has read its routes
        until=lambda: Browser().send(f"http://localhost:{port}/").status != 404,
    )
