"""Plays one case on the old and the new binary, and finds the answers that differ."""

import json
import shutil
import tempfile
from collections import Counter
from collections.abc import Container, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from cases import Case, Deployment, File
from node import Node, Refused
from people import INSIDER, add_people
from survey import MAX_AGE, VISITOR, Answers, Survey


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


def find_regression(stage: str, old: Answers, new: Answers, may_close: Container[str]) -> Difference | None:
    """Finds who passes only now or with another identity, and who no longer passes at a target that must stay open."""
    details = []
    for target, who in old | new:
        # without a credential, a caller is a visitor
        before, after = (side.get((target, who)) or side.get((target, VISITOR), "cannot ask") for side in (old, new))
        if who.endswith(MAX_AGE):
            is_lifted = before not in ("None", after) and (after == "None" or after > before)
            passes = is_passing(new.get((target, INSIDER)) or new.get((target, f"OIDC, {INSIDER}"), ""))
            is_wrong = passes and (is_lifted or (before != after and target not in may_close))
        elif is_passing(after):
            is_wrong = before != after and not (is_passing(before) and target in may_close)
        else:
            is_wrong = is_passing(before) and target not in may_close
        if is_wrong:
            details.append(f"{target}: {who}\n  old: {before}\n  new: {after}")
    return Difference(stage, details) if details else None


def is_passing(answer: str) -> bool:
    return answer.startswith(("passes", "gets a code"))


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
                if "hint" not in str(refusal):
                    return Difference("the new binary refuses the file without a hint", [str(refusal)])
                self.counts["files that the new binary refuses"] += 1
                return None
        self.counts.update([f"old {old_source} asked", f"new {new_source} asked"])
        return find_regression("on new nodes", expected, answers, {target for target, _ in answers | expected})

    def compare_states(self, case: Case, seed: int) -> Difference | None:
        """Raises `Refused` if the old binary does not accept the first file."""
        with self.old.node(case.file, self.old.template) as node:
            node.start()
            self.play(node, case)
            # whatever a restart does with the file is not the upgrade's doing
            node.start()
            survey = Survey(node, self.old.people, case)
            expected = survey.take()
            may_close = set(survey.may_close)
            self.count(expected)
            node.stop()
            node.binary = self.new.binary
            try:
                node.start()
                # a node decides like this while both versions run
                answers = survey.take()
                difference = find_regression("after the start of the new binary", expected, answers, may_close)
                return difference or compare_upgrade(survey, answers)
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
    changes = json.loads(node.run("cluster", "upgrade", "--json"))["access"]
    if gains := [str(change) for change in changes if change["opens"]]:
        return Difference("`cluster upgrade` reports gains of access", gains)
    # a survey is expensive, and one follows the restart in any case
    has_changed = node.settings() != settings
    if has_changed and (difference := find_difference("after `cluster upgrade`", expected, survey.take())):
        return difference
    node.start()
    return find_difference("after `cluster upgrade` and a restart with the same file", expected, survey.take())
