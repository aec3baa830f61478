"""With the recipe "Apps with server-side sessions", a till keeps its basket while the uplink is down."""

from __future__ import annotations

import signal

from network import Network
from nodes import wait_until
from reader import Block, Browser, Certificate, Reader, read_blocks
from report import check
from shop import basket_with, start_example

GUIDE = "docs/operate/edge-site.md"
TILL_URL = "https://till.example.com"
ADA = "ada@example.com"
# the browser is on the shop's machine, so an outage does not part them
AT_SHOP = "127.0.0.1"


def check_outage(network: Network) -> None:
    reader = Reader(network, {"core": "10.0.0.7", "shop": "10.0.0.30"})
    core, shop = reader.servers["core"], reader.servers["shop"]
    certificate = Certificate(network)
    browser = Browser(shop.host, certificate)

    def expect_next_item(items: int) -> None:
        for page in [browser.submit(AT_SHOP, TILL_URL), browser.open(AT_SHOP, TILL_URL)]:
            assert basket_with(items) in page, page[:300]

    with check("edge site: the site joins, and the till stores its basket in the second node"):
        core.host.write("etc/sojourn/sojourn.toml", certificate.server_settings(core.host))
        core.follow("apt install ./sojourn.deb")
        core.add_staff(ADA)
        # with this app, the site's own node opens its Redis port too
        core.host.run("sojourn", "app", "add", "office", "--redis")
        for block in read_blocks(GUIDE):
            if block.options.get("on") in ("core", "shop") and "if" not in block.options:
                script = block.script.replace("acme.accept_terms = true", "")
                reader.follow(Block(block.options, script.replace("acme = true", certificate.web_settings)))
        *_, url = [shop.follow(block.script) for block in read_blocks(GUIDE, "Apps with server-side sessions")]
        shop.host.environment.update(REDIS_URL=url, SESSION_SECRET="a secret for this test", PORT="8080")
        start_example(shop.host)
        browser.sign_in(AT_SHOP, ADA)
        wait_until("the till runs", lambda: basket_with(0) in browser.open(AT_SHOP, TILL_URL))
        expect_next_item(1)
        shop.host.run("sojourn", "status", "--config", "/etc/sojourn/sessions.toml")

    with check("edge site: the till keeps its basket and adds to it without the uplink"):
        shop.host.unplug()
        expect_next_item(2)
        wait_until("the site is cut off", lambda: "cut off" in shop.host.execute("sojourn", "status").stdout)
        own_port = ["bash", "-c", "exec 3<> /dev/tcp/127.0.0.1/3003"]
        wait_until("the site's node closes its Redis port", lambda: not shop.host.accepts(*own_port))
        expect_next_item(3)

    with check("edge site: the basket survives a crash of both nodes during the outage"):
        for unit in ["sojourn", "sojourn-sessions"]:
            shop.stop_unit(unit, signal.SIGKILL)
            shop.start_unit(unit)
        wait_until("the till runs", lambda: basket_with(3) in browser.open(AT_SHOP, TILL_URL))
        expect_next_item(4)

    with check("edge site: after the outage, the basket is there, and a disabled user is kept out"):
        shop.host.plug_in()
        wait_until("the site is back", lambda: core.host.accepts("sojourn", "status"))
        expect_next_item(5)
        core.host.run("sojourn", "user", "disable", ADA)
        wait_until("the till refuses her", lambda: 'name="password"' in browser.open(AT_SHOP, TILL_URL))
