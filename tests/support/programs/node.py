"""A node of Sojourn with a few people, and their sign-in."""

import json
from dataclasses import dataclass

from checks import expect
from nodes import Node

PASSWORD = "hops and barley since 1516"


@dataclass
class Person:
    email: str
    name: str
    groups: list
    # what --derive-usernames makes of the address
    username: str


BOB = Person(email="bob@example.com", name="Bob Porter", groups=[], username="bob")
ADA = Person(email="ada.stout@example.com", name="Ada Stout", groups=["brewers", "staff"], username="ada.stout")
OTHER_ADA = Person(
    email="ada.stout@brewery.example", name="Ada Stout", groups=["brewers"], username="ada.stout.brewery"
)
PEOPLE = [BOB, ADA, OTHER_ADA]


class NodeWithPeople(Node):
    def __init__(self, stage, proxy_ports=(), web_settings="[web]\n"):
        """Starts the node. `web_settings` is the beginning of the table `[web]`."""
        port = stage.free_port()
        self.web_address = f"127.0.0.1:{port}"
        self.url = f"http://localhost:{port}"
        home = stage.home("sojourn")
        super().__init__(stage.sojourn, home.folder, stage.new_log("sojourn"), home.environment)
        home.write(
            "sojourn.toml",
            f"""
            public_url = "{self.url}"
            cluster.listen = ""
            metrics.listen = ""
            proxy.networks = ["127.0.0.1"]
            {web_settings}
            listen = "{self.web_address}"
            trusted_proxies = ["127.0.0.1"]
            redirect_domains = {json.dumps([f"localhost:{port}" for port in proxy_ports])}
            """,
        )
        stage.at_end.callback(self.stop)
        self.start()
        import_people(self, PEOPLE)
        if proxy_ports:
            self.run("settings", "allow", "localhost", "--everyone")

    def add_app(self, arguments):
        """Runs `sojourn app add`, and returns the client secret."""
        return json.loads(self.run(*arguments, "--json"))["client_secret"]

    def user_id(self, person):
        return json.loads(self.run("user", "show", person.email, "--json"))["id"]

    def expect_sign_in_page(self, page):
        is_sign_in = page.status == 200 and page.url.partition("?")[0] == f"{self.url}/login"
        expect(is_sign_in, f"expected Sojourn's sign-in page, got {page}")

    def sign_in(self, browser, url, person):
        """Opens a URL that must lead to the sign-in page, and signs in. Returns the page at which the browser ends."""
        page = browser.open(url)
        self.expect_sign_in_page(page)
        return browser.submit(page, page.form_with("password"), email=person.email, password=PASSWORD)


def import_people(node: Node, people: list[Person]) -> None:
    rows = [f"{person.email},{person.name},{';'.join(person.groups)},{PASSWORD}\n" for person in people]
    file = node.folder / "people.csv"
    file.write_text("email,name,groups,password\n" + "".join(rows), encoding="utf-8")
    node.run("user", "import", file.name, "--derive-usernames", "--hash-scheme", "plain")
