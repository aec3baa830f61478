"""The one difference that an upgrade from 0.5.0 may make: the record of a dropped app stops granting access.

At its first start, the new version narrows such a record to those whom the other settings admit too. The old version says
who these are: a copy of its node answers after the narrowed records and rules have been unset.
"""

import json
import re

from node import Node
from survey import Answers

RULES_AND_RECORDS = ("access.", "remnants.")


def list_narrowed(node: Node, revision: int) -> list[str]:
    """The keys of the records and rules which have changed after `revision`."""
    changes = json.loads(node.run("settings", "history", "--json"))
    keys = [value["key"] for change in changes if change["revision"] > revision for value in change["values"]]
    return [key for key in keys if key.startswith(RULES_AND_RECORDS)]


def unset_all(node: Node, keys: list[str]) -> None:
    """Leaves nothing of these records, not even in the apps that inherited from them."""
    known = {value["key"] for value in node.settings()}
    for key in keys:
        node.accepts("settings", "unset", key)
    for value in node.settings():
        if value["key"].startswith("apps.") and value["key"] not in known:
            node.accepts("settings", "unset", value["key"])


def passes(answer: str) -> bool:
    return answer.startswith("passes")


def find_host(target: str) -> str:
    """The host of a page or a callback. The device flow of a client has none, and stands for itself."""
    url = re.search(r"https?://([^/]+)", target)
    return url[1] if url else target


def expect_narrowing(old: Answers, without_records: Answers, new: Answers) -> Answers:
    """The `old` answers, but the `new` ones where these only close, on a host where a record has granted access.

    A record has one list of groups for all its pages, and cannot require two memberships. So it may also lose a user
    whom the other settings admit at only some of these pages, or by another group.
    """
    granted = {
        find_host(target)
        for (target, who), answer in old.items()
        if (other := without_records.get((target, who), "cannot ask")) != answer
        and (who == "max_age" or (answer != "gets 403" and not passes(other)))
    }
    expected = dict(old)
    for (target, who), answer in old.items():
        if find_host(target) not in granted:
            continue
        now = new.get((target, who), "cannot ask")
        if who == "max_age" or (answer != "gets 403" and not passes(now)):
            expected[target, who] = now
    return expected
