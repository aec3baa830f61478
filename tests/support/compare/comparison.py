"""Plays one case on the old and the new binary, and finds the answers that differ."""

import shutil
import tempfile
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from cases import APPS, Case, Deployment, File
from node import Node, Refused
from people import add_people
from survey import Answers, Survey
from upgrade import ListedChanges, complete_upgrade, is_gain

# Says whether the answer to a question may differ between the old and the new answers.
Tolerance = Callable[[tuple[str, str], Answers, Answers], bool]


@dataclass(frozen=True)
class Difference:
    stage: str
    details: list[str]


def find_difference(stage: str, old: Answers, new: Answers, may_differ: Tolerance | None = None) -> Difference | None:
    details = [
        f"{target}: {who}\n  old: {before}\n  new: {after}"
        for target, who in old | new
        if (before := old.get((target, who), "cannot ask")) != (after := new.get((target, who), "cannot ask"))
        if may_differ is None or not may_differ((target, who), old, new)
    ]
    return Difference(stage, details) if details else None


def find_unlisted(stage: str, old: Answers, new: Answers, listed: ListedChanges) -> Difference | None:
    return find_difference(f"{stage}; listed: {listed.targets}, gains: {listed.gains}", old, new, listed.explains)


def is_no_gain(question: tuple[str, str], old: Answers, new: Answers) -> bool:
    return not is_gain(question, old, new)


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
                old_node.binary = self.new.binary
                old_node.start()
                listed = self.upgrade(old_node)
            except Refused as refusal:
                return Difference("the new binary refuses the file or the upgrade", [str(refusal)])
        self.counts.update([f"old {old_source} asked", f"new {new_source} asked"])
        return find_unlisted("on new nodes", expected, answers, listed)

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
            commands = list_group_commands(survey, with_public=True)
            early = list_group_commands(survey, with_public=False) if seed % 3 == 0 else {}
            node.stop()
            # for other apps, the command is a real change: it may extend groups from one method to all
            apps = {name for name, command in commands.items() if self.changes_nothing(file, node.folder, command)}
            repeats = [command for name, command in early.items() if name in apps]
            node.binary = self.new.binary
            try:
                difference = self.compare_old_format(survey, expected, repeats)
                return difference or self.compare_new_format(survey, expected, apps)
            except Refused as refusal:
                return Difference("the new binary refuses a step of the upgrade", [str(refusal)])

    def compare_old_format(self, survey: Survey, expected: Answers, repeats: list[str]) -> Difference | None:
        """Until `cluster upgrade`, no answer may change, and repeated groups admit nobody new."""
        node = survey.node
        node.start()
        if difference := find_difference("after the start of the new binary", expected, survey.take()):
            return difference
        settings = node.settings()
        for command in repeats:
            node.run(*command.split())
        self.counts["groups set again before the upgrade"] += len(repeats)
        if node.settings() == settings:
            return None
        answers = survey.take()
        stage = f"before `cluster upgrade`, after {'; '.join(repeats)}"
        difference = find_difference(stage, expected, answers, is_no_gain)
        # the upgrade starts from these
        expected.clear()
        expected.update(answers)
        return difference

    def compare_new_format(self, survey: Survey, expected: Answers, apps: set[str]) -> Difference | None:
        node = survey.node
        settings = node.settings()
        listed = self.upgrade(node)
        # a survey is expensive, and one follows the restart in any case
        has_changed = bool(listed.targets) or node.settings() != settings
        if has_changed and (difference := find_unlisted("after `cluster upgrade`", expected, survey.take(), listed)):
            return difference
        node.start()
        answers = survey.take()
        stage = "after `cluster upgrade` and a restart with the same file"
        return find_unlisted(stage, expected, answers, listed) or self.repeat_groups(survey, answers, apps)

    def upgrade(self, node: Node) -> ListedChanges:
        listed = complete_upgrade(node)
        self.counts["cases with listed pages"] += bool(listed.targets)
        self.counts["cases with listed gains"] += bool(listed.gains)
        return listed

    def repeat_groups(self, survey: Survey, before: Answers, apps: set[str]) -> Difference | None:
        """Gives `apps` the groups that are in effect. That may fail or close a public app, but admits nobody new."""
        node = survey.node
        settings = node.settings()
        commands = [command for name, command in list_group_commands(survey, with_public=True).items() if name in apps]
        for command in commands:
            outcome = "accepted" if node.accepts(*command.split()) else "refused"
            self.counts[f"groups set again after the upgrade: {outcome}"] += 1
        if node.settings() == settings:
            return None
        stage = f"after `cluster upgrade`, someone gains access by {'; '.join(commands)}"
        return find_difference(stage, before, survey.take(), is_no_gain)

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

    def changes_nothing(self, file: File, folder: Path, command: str) -> bool:
        """Whether the old version accepts a command, and keeps all settings."""
        with self.old.node(file, folder) as copy:
            copy.start()
            before = copy.settings()
            return copy.accepts(*command.split()) and copy.settings() == before


def list_group_commands(survey: Survey, with_public: bool) -> dict[str, str]:
    """The commands that give apps the groups that are in effect, by app."""
    commands = {}
    for app in survey.list_apps():
        name, groups = app["name"], app["groups"]
        if name not in APPS or groups is None:
            continue
        is_public = any(rule["public"] for rule in app["rules"] if rule["door"] in app["decided_by"])
        if with_public or not is_public:
            commands[name] = f"app set {name} " + (f"--allow {','.join(groups)}" if groups else "--allow-everyone")
    return commands
