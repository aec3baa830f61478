"""Asks a node who may open each page and sign in to each OIDC client, and what the service learns about them.

`settings check` names the rules of every page and method. Requests are sent once for each host, set of these rules and
set of matching networks. Only answers are compared, because two versions may express equal access by other rules.
"""

import base64
import hashlib
import html
import json
import re
from contextlib import suppress
from ipaddress import ip_address, ip_network
from itertools import product
from typing import Any
from urllib.parse import parse_qsl, urlencode, urlsplit

from cases import APP_PATHS, HOSTS, MACHINES, METHODS, RULE_PATHS, SECRET, Case
from node import Node, Refused
from people import INSIDER, People

# Only ever written into X-Forwarded-For: one for each combination of the networks in rules.
ADDRESSES = ["203.0.113.7", "10.1.0.7", "10.2.0.7", "192.168.0.7"]
AMBIGUOUS_PATH = "/a%2Fb"
# A rule for a path restricts these too, and the new version has more such rules.
OTHER_SPELLINGS = {AMBIGUOUS_PATH, "/admin.json", "/one.json", "/one.json/admin"}
VISITOR = "a visitor"
MAX_AGE = "max_age"
PKCE_VERIFIER = "v" * 43
PKCE = {
    "code_challenge": base64.urlsafe_b64encode(hashlib.sha256(PKCE_VERIFIER.encode()).digest()).decode().rstrip("="),
    "code_challenge_method": "S256",
}
VARYING_CLAIMS = {"iat", "exp", "nbf", "jti", "auth_time", "sid", "at_hash", "updated_at"}

# by what is opened, and by whom
Answers = dict[tuple[str, str], str]


def list_requests(case: Case) -> list[tuple[str, str, str]]:
    """The methods, hosts and paths that a case names, and some that it does not."""
    text = str(case)
    methods = ["GET", *(it for it in METHODS if it in text), *(["DELETE"] if "GET" in text else [])]
    hosts = [*(it for it in HOSTS if it in text), "unnamed.lab.corp.test"]
    bases = ["", *(it for it in APP_PATHS if it in text)]
    pages = [it for it in RULE_PATHS if it in text]
    # rules for pages follow an app to another path
    ends = ["", *(it for it in pages if it.count("/") == 1 and it not in APP_PATHS)]
    paths = {*OTHER_SPELLINGS, *pages}
    paths |= {base + end or "/" for base in bases for end in ends}
    return list(product(methods, hosts, sorted(paths)))


def find_networks(rules: Any, address: str) -> tuple[bool, ...]:
    lists = [rule.get("options", {}).get(key, []) for rule in rules for key in ("networks", "public_networks")]
    return tuple(any(ip_address(address) in ip_network(it) for it in networks) for networks in lists)


def find_max_age(rules: Any, insider: str) -> str:
    """The condition as the rules state it, because no session is old enough to fail it."""
    ages = [rule.get("options", {}).get("max_age") for rule in rules]
    return str(min(filter(None, ages), default=None) if insider.startswith("passes") else None)


class Survey:
    def __init__(self, node: Node, people: People, case: Case) -> None:
        self.node = node
        self.people = people
        self.case = case
        # by host; kept, so that the keys of the old version are also tried after an upgrade
        self.keys: dict[str, str] = {}
        # what an upgrade may close: hosts without a rule, the URLs of removed apps, other spellings of a path, and
        # clients whose callbacks admit different users
        self.may_close: set[str] = set()

    def take(self) -> Answers:
        return self.ask_pages() | self.ask_clients()

    def check(self, question: dict[str, str]) -> Any:
        return self.node.request("GET", f"/api/v1/settings/check?{urlencode(question)}", self.people.token).json()

    def decide(self, question: dict[str, str]) -> str:
        return "passes" if self.check(question)["allowed"] else "is refused"

    def list_apps(self) -> Any:
        return self.node.request("GET", "/api/v1/apps", self.people.token).json()["apps"]

    def describe(self, identity: dict[str, Any]) -> str:
        text = ", ".join(f"{key}={identity[key]}" for key in sorted(identity.keys() - VARYING_CLAIMS))
        for user_id, email in self.people.emails_by_id.items():
            text = text.replace(user_id, f"ID of {email}")
        return f"({text})"

    def describe_jwt(self, token: str) -> str:
        return self.describe(json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "==")))

    def ask_pages(self) -> Answers:
        answers: Answers = {}
        known: dict[object, dict[str, str]] = {}
        requests = list_requests(self.case)
        callers = {host: self.list_callers(host) for host in dict.fromkeys(host for _, host, _ in requests)}
        former_urls = self.list_former_urls()
        for method, host, path in requests:
            url = f"https://{host}{path}"
            check = self.check({"url": url, "method": method})
            rules = check["rules"]
            is_left_behind = "former app" in str(rules) or f"{url}/".startswith(former_urls)
            for address in ADDRESSES:
                kind = (host, check["reason"], str(rules), find_networks(rules, address))
                if kind not in known:
                    known[kind] = self.ask_page(method, url, address, callers[host])
                    known[kind][MAX_AGE] = find_max_age(rules, known[kind][INSIDER])
                target = f"{method} {url} from {address}"
                answers |= {(target, who): it for who, it in known[kind].items()}
                if not rules or is_left_behind or path in OTHER_SPELLINGS:
                    self.may_close.add(target)
        return answers

    def list_former_urls(self) -> tuple[str, ...]:
        """The URLs that the case gives to apps, and that none has any more. Each ends with a slash."""
        named = re.findall(r'url(?: = "|=)(https://[^\s"]+)', str(self.case))
        former = set(named) - {app["settings"].get("url") for app in self.list_apps()}
        return tuple(f"{url.replace(':8443', '')}/" for url in former)

    def list_callers(self, host: str) -> dict[str, dict[str, str]]:
        """Everyone who can get a credential for this host, with the header that carries it."""
        callers = {VISITOR: {}, "a personal token": self.people.token, **self.people.sessions}
        if host not in self.keys and "keys" in str(self.case):
            with suppress(Refused):
                self.keys[host] = self.node.run("token", "add", INSIDER, "--name", host, "--only", host)
        if host in self.keys:
            callers["a key"] = {"Sojourn-Token": self.keys[host]}
        for name in MACHINES:
            form = {"grant_type": "client_credentials", "client_id": name, "client_secret": SECRET}
            response = self.node.post_form("/oauth/token", {}, form | {"resource": f"https://{host}"})
            # a machine has no secret if `config check` accepts the file, but the cluster refuses to store it
            if "invalid_target" not in response.text and "invalid_client" not in response.text:
                callers[f"the machine {name}"] = {"Authorization": f"Bearer {response.json()['access_token']}"}
        return callers

    def ask_page(self, method: str, url: str, address: str, callers: dict[str, dict[str, str]]) -> dict[str, str]:
        request = {"X-Original-URL": url, "X-Original-Method": method, "X-Forwarded-For": address}
        answers = {who: self.ask_forward_auth(request | credential) for who, credential in callers.items()}
        question = {"url": url, "method": method, "from": address, "user": INSIDER}
        for credential, option in (("key", "keys"), ("guest-link", "passes"), ("agent", "agents")):
            if option in str(self.case):
                answers[f"check --with {credential}"] = self.decide(question | {"with": credential})
        return answers

    def ask_forward_auth(self, headers: dict[str, str]) -> str:
        response = self.node.request("GET", "/api/authz/auth-request", headers).expect(200, 401, 403)
        if response.status != 200:
            challenge = response.headers.get("WWW-Authenticate", "").split(" ")[0]
            return f"gets {response.status} {challenge}".strip()
        identity = {name: it for name, it in response.headers.items() if name.startswith("remote-") and it}
        if "remote-jwt" in identity:
            identity["remote-jwt"] = self.describe_jwt(identity["remote-jwt"])
        return f"passes {self.describe(identity)}"

    def ask_clients(self) -> Answers:
        answers: Answers = {}
        for app in self.list_apps():
            name = app["name"]
            callbacks = app["settings"].get("callbacks")
            if not callbacks and not app["settings"].get("device"):
                continue
            rules = self.check({"url": name})["rules"]
            by_callback: dict[str | None, list[bool]] = {}
            targets = []
            for callback, address in product(callbacks or [None], ADDRESSES):
                found = {who: self.sign_in(name, callback, address, who) for who in self.people.sessions}
                by_callback.setdefault(callback, []).extend("passes" in answer for answer in found.values())
                found[MAX_AGE] = find_max_age(rules, found[INSIDER])
                targets.append(f"{name} by {callback or 'the device flow'} from {address}")
                answers |= {(targets[-1], f"OIDC, {who}"): it for who, it in found.items()}
            # a sign-in now has one entry, which cannot require two memberships
            if len(rules) > 1 or len({tuple(passing) for passing in by_callback.values()}) > 1:
                self.may_close.update(targets)
        return answers

    def sign_in(self, name: str, callback: str | None, address: str, email: str) -> str:
        if callback is None:
            return self.decide({"url": name, "user": email, "from": address})
        client = {"client_id": name, "redirect_uri": callback}
        query = urlencode(client | PKCE | {"response_type": "code", "scope": "openid profile email groups"})
        headers = self.people.sessions[email] | {"X-Forwarded-For": address}
        response = self.node.request("GET", f"/oauth/authorize?{query}", headers)
        if 'action="/consent"' in response.text:
            fields = re.findall(r'type="hidden" name="([^"]+)" value="([^"]*)"', response.text)
            form = {key: html.unescape(value) for key, value in fields}
            response = self.node.post_form("/consent", headers, form | {"answer": "allow"})
        if refresh := response.headers.get("Refresh"):
            # after a form, a page leads to the app instead of a redirect
            location = urlsplit(refresh.removeprefix("0;url="))
        else:
            location = urlsplit(response.expect(302, 303, 403).headers.get("Location", ""))
        result = dict(parse_qsl(location.query))
        if "code" not in result:
            return f"gets {response.status} {result.get('error', location.path)}".strip()
        if email != INSIDER:
            return "passes"
        grant = {"grant_type": "authorization_code", "code": result["code"], "client_secret": SECRET}
        redeemed = self.node.post_form("/oauth/token", {}, client | grant | {"code_verifier": PKCE_VERIFIER})
        if redeemed.status == 401:
            # a step may leave the app with a secret that nobody knows
            return "gets a code, but the client secret is refused"
        tokens = redeemed.json()
        userinfo = self.node.request("GET", "/oauth/userinfo", {"Authorization": f"Bearer {tokens['access_token']}"})
        return f"passes {self.describe_jwt(tokens['id_token'])}, userinfo {self.describe(userinfo.json())}"
