"""Plays one case on the old and the new binary, and finds the answers that differ."""

import json
import shutil
import tempfile
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from cases import Case, Deployment, File
from node import Node, Refused
from people import add_people
from survey import Answers, Survey


@dataclass(frozen=True)
class Difference:
    stage: str
    details: list[str]


def find_difference(stage: str, old: Answers, new: Answers) -> Difference | None:
    details = [
        f"{target}: {who}\n  old: {before}\n  new: {after}"
        for target, who in old | new
        if (before := old.get((target, who), "cannot ask")) != (after := new.get((target, who), "cannot ask"))
    ]
    return Difference(stage, details) if details else None


class Version:
    """A binary, with a template: the data of a node that has users and a signing key, and has never had a rule."""

    def __init__(self, binary: Path, template: Path) -> None:
        self.binary = binary
        self.template = template
        with self.node(File([])) as node:
            node.start()
            self.people = add_people(node)
            node.request("GET", "/oauth/jwks", {}).expect(200)
            node.stop()
            shutil.copytree(node.folder, template)

    @contextmanager
    def node(self, file: File, copy_of: Path | None = None) -> Iterator[Node]:
        with tempfile.TemporaryDirectory(dir=self.template.parent) as folder:
            node = Node(self.binary, Path(folder))
            if copy_of:
                shutil.copytree(copy_of / "data", node.folder / "data")
            node.write(file)
            try:
                yield node
            finally:
                node.stop()

    def accepts(self, file: File) -> bool:
        with self.node(file) as node:
            return node.accepts("config", "check")

    def ask_new_node(self, founder: Node, case: Case, may_use_template: bool) -> tuple[Answers, str]:
        """Starts `founder`, which has no data. Returns its answers, and which node gave them.

        Password hashes and an RSA key cost about as much as all questions. So a copy of the template answers in its
        place, but only if the file gives both nodes exactly the same settings.
        """
        founder.start()
        if may_use_template:
            with self.node(case.file, self.template) as copy:
                copy.start()
                if copy.settings() == founder.settings():
                    return Survey(copy, self.people, case).take(), "copies of the template"
        return Survey(founder, add_people(founder), case).take(), "nodes without data"


class Comparison:
    def __init__(self, old: Version, new: Version) -> None:
        self.old = old
        self.new = new
        # shows what the cases have exercised
        self.counts: Counter[str] = Counter()

    def count(self, answers: Answers) -> None:
        self.counts.update({f"cases in which {who} passes" for (_, who), it in answers.items() if "passes" in it})

    def compare_files(self, case: Case, seed: int) -> Difference | None:
        """Raises `Refused` if the old binary does not accept the file."""
        may_use_template = seed % 20 != 0
        with self.old.node(case.file) as old_node, self.new.node(case.file) as new_node:
            expected, old_source = self.old.ask_new_node(old_node, case, may_use_template)
            self.count(expected)
            try:
                answers, new_source = self.new.ask_new_node(new_node, case, may_use_template)
            except Refused as refusal:
                return Difference("the new binary refuses the file", [str(refusal)])
        self.counts.update([f"old {old_source} asked", f"new {new_source} asked"])
        return find_difference("on new nodes", expected, answers)

    def compare_states(self, case: Case, seed: int) -> Difference | None:
        """Raises `Refused` if the old binary does not accept the first file."""
        with self.old.node(case.file, self.old.template) as node:
            node.start()
            self.play(node, case)
            # whatever a restart does with the file is not the upgrade's doing
            node.start()
            survey = Survey(node, self.old.people, case)
            expected = survey.take()
            self.count(expected)
            node.stop()
            node.binary = self.new.binary
            try:
                node.start()
                difference = find_difference("after the start of the new binary", expected, survey.take())
                return difference or compare_upgrade(survey, expected)
            except Refused as refusal:
                return Difference("the new binary refuses a step of the upgrade", [str(refusal)])

    def play(self, node: Node, case: Case) -> None:
        """Takes the steps that the node accepts."""
        for step in case.steps:
            if not isinstance(step, Deployment):
                is_done = node.accepts(*step.to_arguments())
                if is_done and step.head.startswith("app set") and "callbacks" in step.members:
                    # an app gets a random secret with its first callback
                    node.accepts("app", "rotate", step.head.split()[-1], "--secret-stdin")
            elif is_done := self.old.accepts(step.file):
                node.write(step.file)
                if step.way == "restart":
                    node.start()
                else:
                    is_done = node.accepts(*step.way.split())
            self.counts["steps accepted" if is_done else "steps refused"] += 1


def compare_upgrade(survey: Survey, expected: Answers) -> Difference | None:
    """Completes the upgrade of a node that runs the new binary. No answer may change."""
    node = survey.node
    settings = node.settings()
    if changes := json.loads(node.run("cluster", "upgrade", "--json")).get("access"):
        return Difference("`cluster upgrade` reports changes of access", [str(change) for change in changes])
    # a survey is expensive, and one follows the restart in any case
    has_changed = node.settings() != settings
    if has_changed and (difference := find_difference("after `cluster upgrade`", expected, survey.take())):
        return difference
    node.start()
    return find_difference("after `cluster upgrade` and a restart with the same file", expected, survey.take())
