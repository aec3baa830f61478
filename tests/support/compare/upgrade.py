"""Completes an upgrade, and says which changed answers `cluster upgrade --check` has announced."""

import json
from dataclasses import dataclass
from urllib.parse import urlsplit

from node import Node, Refused
from people import INSIDER
from survey import AMBIGUOUS_PATH, Answers


def passes(answer: str) -> bool:
    return answer.startswith(("passes", "gets a code"))


def adds_no_page(question: tuple[str, str], old: Answers, new: Answers) -> bool:
    """Whether a new answer is only another way to a page that was open, or is compared by another question."""
    request, who = question
    if AMBIGUOUS_PATH in request and new.get(question) == new.get((request.replace(AMBIGUOUS_PATH, "/"), who)):
        # a host that loses its last row for a path decides this spelling like any other
        return True
    is_public = all(passes(answers.get((request, "a visitor"), "")) for answers in (old, new))
    return is_public and (question not in old or question not in new)


def is_gain(question: tuple[str, str], old: Answers, new: Answers) -> bool:
    if adds_no_page(question, old, new):
        return False
    target, who = question
    if passes(old.get((target, "a visitor"), "")):
        return False
    before, after = old.get(question, ""), new.get(question, "")
    if who.endswith("max_age"):
        insider = new.get((target, who.replace("max_age", INSIDER)), "")
        # the ages of the cases sort as text, and before "None"
        return passes(insider) and after > before
    return passes(after) and not passes(before)


@dataclass(frozen=True)
class Page:
    # empty for all methods
    method: str
    host: str
    path: str

    @staticmethod
    def parse(target: str) -> "Page":
        """Reads `[METHOD ]host/path`, or the same with a URL."""
        method, _, location = target.rpartition(" ")
        url = urlsplit("//" + location.split("://")[-1])
        return Page(method, url.hostname or "", url.path.rstrip("/"))


@dataclass(frozen=True)
class ListedChanges:
    targets: list[str]
    # the targets with `opens`
    gains: list[str]
    # the hosts that have rules before and after the upgrade, so that no wildcard stands for them
    named_hosts: set[str]
    # the URLs of apps, by `app:NAME`
    entries: dict[str, Page]

    def explains(self, question: tuple[str, str], old: Answers, new: Answers) -> bool:
        if adds_no_page(question, old, new):
            return True
        request, who = question
        targets = self.gains if is_gain(question, old, new) else self.targets
        if who.startswith("OIDC"):
            return f"app:{request.split()[0]}" in targets
        page = Page.parse(request.split(" from ")[0])
        if any(self.entries.get(target) == Page("", page.host, page.path) for target in targets):
            return True
        pages = [Page.parse(target) for target in targets if not target.startswith("app:")]
        on_host = [listed for listed in pages if self.covers_host(listed.host, page.host)]
        lacks_credential = question not in old or question not in new
        if lacks_credential and not passes(new.get(question, "")):
            # a change at any page can decide whether keys and tokens are issued for its host
            return bool(on_host)
        if page.path == AMBIGUOUS_PATH:
            # a row for any path makes its host reject `%2F`
            return bool(on_host)
        return any(listed.method in ("", page.method) and covers_path(listed.path, page.path) for listed in on_host)

    def covers_host(self, listed: str, host: str) -> bool:
        if listed.startswith("*."):
            return host.endswith(listed[1:]) and host not in self.named_hosts
        return host == listed


def covers_path(listed: str, path: str) -> bool:
    """A rule for `/admin` also restricts `/admin.json`."""
    return path in (listed, f"{listed}.json") or path.startswith(f"{listed}/")


def list_named_hosts(node: Node) -> set[str]:
    keys = [value["key"] for value in node.settings()]
    return {Page.parse(key.removeprefix("access.").strip('"')).host for key in keys if key.startswith("access.")}


def list_entries(node: Node) -> dict[str, Page]:
    entries = {}
    for value in node.settings():
        match value["key"].split("."):
            case ["apps", name, "url"]:
                entries[f"app:{name}"] = Page.parse(value["value"])
    return entries


def complete_upgrade(node: Node) -> ListedChanges:
    """Raises `Refused` if the command fails, or reports other changes than `--check` did."""
    changes = json.loads(node.run("cluster", "upgrade", "--check", "--json"))["access"]
    named_before = list_named_hosts(node)
    reported = json.loads(node.run("cluster", "upgrade", "--json"))["access"]
    if reported != changes:
        raise Refused(f"`cluster upgrade` reports {reported}, but --check listed {changes}")
    return ListedChanges(
        targets=[change["target"] for change in changes],
        gains=[change["target"] for change in changes if change["opens"]],
        named_hosts=named_before & list_named_hosts(node),
        entries=list_entries(node),
    )
