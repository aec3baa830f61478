"""Plays one case on the old and the new binary, and finds the answers that differ."""

import shutil
import tempfile
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from cases import APPS, Case, Deployment, File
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

    def ask_new_node(self, case: Case, may_use_template: bool) -> tuple[Answers, str]:
        """Starts a node without data. Returns its answers, and which node gave them.

        Password hashes and an RSA key cost about as much as all questions. So a copy of the template answers in its
        place, but only if the file gives both nodes exactly the same settings.
        """
        with self.node(case.file) as founder:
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
        expected, old_source = self.old.ask_new_node(case, may_use_template)
        self.count(expected)
        try:
            answers, new_source = self.new.ask_new_node(case, may_use_template)
        except Refused as refusal:
            return Difference("the new binary refuses the file", [str(refusal)])
        self.counts.update([f"old {old_source} asked", f"new {new_source} asked"])
        return find_difference("on new nodes", expected, answers)

    def compare_states(self, case: Case, seed: int) -> Difference | None:
        """Raises `Refused` if the old binary does not accept the first file."""
        with self.old.node(case.file, self.old.template) as node:
            node.start()
            file = self.play(node, case)
            # whatever a restart does with the file is not the upgrade's doing
            node.start()
            survey = Survey(node, self.old.people, case)
            expected = survey.take()
            self.count(expected)
            groups = {it["name"]: it["groups"] for it in survey.list_apps() if it["name"] in APPS}
            node.stop()
            repeats = self.list_repeats(file, node.folder, groups)
            self.counts["apps whose groups were set again"] += len(repeats)
            node.binary = self.new.binary
            try:
                for stage in skip_unchanged(node, upgrade(node, repeats, repeats_early=seed % 3 == 0)):
                    if difference := find_difference(stage, expected, survey.take()):
                        return difference
            except Refused as refusal:
                return Difference("the new binary refuses a step of the upgrade", [str(refusal)])
        return None

    def play(self, node: Node, case: Case) -> File:
        """Takes the steps that the node accepts, and returns its last file."""
        file = case.file
        for step in case.steps:
            if not isinstance(step, Deployment):
                is_done = node.accepts(*step.to_arguments())
                if is_done and step.head.startswith("app set") and "callbacks" in step.members:
                    # an app gets a random secret with its first callback
                    node.accepts("app", "rotate", step.head.split()[-1], "--secret-stdin")
            elif is_done := self.old.accepts(step.file):
                file = step.file
                node.write(file)
                if step.way == "restart":
                    node.start()
                else:
                    is_done = node.accepts(*step.way.split())
            self.counts["steps accepted" if is_done else "steps refused"] += 1
        return file

    def list_repeats(self, file: File, folder: Path, groups: dict[str, list[str] | None]) -> list[str]:
        """The commands that give apps their present groups, and change no setting in the old version."""
        commands = []
        for name, own in groups.items():
            if own is None:
                continue
            command = f"app set {name} " + (f"--allow {','.join(own)}" if own else "--allow-everyone")
            with self.old.node(file, folder) as copy:
                copy.start()
                before = copy.settings()
                if copy.accepts(*command.split()) and copy.settings() == before:
                    commands.append(command)
        return commands


def skip_unchanged(node: Node, stages: Iterator[str]) -> Iterator[str]:
    """The first and the last stage, and those between them at which the node shows other settings."""
    shown = None
    skipped: list[str] = []
    for stage in stages:
        before = shown
        shown = node.settings()
        skipped = [stage] if shown == before else []
        if not skipped:
            yield stage
    yield from skipped


def upgrade(node: Node, repeats: list[str], repeats_early: bool) -> Iterator[str]:
    """Upgrades a stopped node, and pauses with the name of each stage that it has reached."""
    node.start()
    yield "after the start of the new binary"
    if repeats_early:
        yield from repeat_groups(node, repeats, "before")
    node.run("cluster", "upgrade")
    yield "after `cluster upgrade`"
    node.start()
    yield "after `cluster upgrade` and a restart with the same file"
    yield from repeat_groups(node, repeats, "after")


def repeat_groups(node: Node, commands: list[str], when: str) -> Iterator[str]:
    for command in commands:
        node.run(*command.split())
    if commands:
        yield f"with groups set again {when} `cluster upgrade`: {'; '.join(commands)}"
