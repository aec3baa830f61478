"""Sends the same commands, files and undos to both binaries, and compares all that they show after each step.

Both nodes start from the old version's template, so they have the same users, history and data format. The settings
include the computed rules and the apps' own values. What removed apps leave shows in the rules and their sources.
"""

import json
import re
from collections import Counter
from random import Random

from cases import APPS, Case, Deployment, Entry
from comparison import Comparison, Difference, find_difference
from node import Node, Refused
from survey import ADDRESSES, Answers, Survey, list_requests

# The rules are compared in full, so a few requests are enough to show that they are in effect.
REQUESTS_PER_STEP = 3
GENERATED_SECRET = re.compile(r"[\w-]{32,}")


def compare_changes(comparison: Comparison, case: Case, seed: int) -> Difference | None:
    """Raises `Refused` if the old binary does not accept the first file."""
    old, new = comparison.old, comparison.new
    with old.node(case.file, old.template) as old_node, new.node(case.file, old.template) as new_node:
        old_node.start()
        surveys = [Survey(node, old.people, case) for node in (old_node, new_node)]
        try:
            new_node.start()
        except Refused as refusal:
            return Difference("the new binary refuses the file", [str(refusal)])
        expected, answers = (read_warnings(survey.node) | observe(survey, f"{seed}") for survey in surveys)
        if difference := find_difference("after the start", expected, answers):
            return difference
        for number, step in enumerate(case.steps, 1):
            expected, answers = (
                take_step(survey.node, step) | observe(survey, f"{seed} {number}") for survey in surveys
            )
            count_step(comparison.counts, step, expected)
            if difference := find_difference(f"after step {number}", expected, answers):
                return difference
    return None


def count_step(counts: Counter[str], step: Entry | Deployment, answers: Answers) -> None:
    name = step.way if isinstance(step, Deployment) else " ".join(step.head.split()[:2])
    outcome = "accepted" if answers["command", "exit status"] == "0" else "refused"
    counts[f"steps {outcome}: {name}"] += 1
    counts["steps with warnings"] += "warning:" in answers["command", "standard error"]


def take_step(node: Node, step: Entry | Deployment) -> Answers:
    if isinstance(step, Entry):
        return run_command(node, step.to_arguments())
    path = node.folder / "sojourn.toml"
    previous = path.read_text()
    node.write(step.file)
    is_restart = step.way == "restart"
    answers = run_command(node, ["config", "check"] if is_restart else step.way.split())
    if answers["command", "exit status"] != "0":
        # later commands need a valid file to find the node
        path.write_text(previous)
    elif is_restart:
        try:
            node.start()
        except Refused:
            answers["log", "start"] = "fails"
            path.write_text(previous)
            node.start()
        answers |= read_warnings(node)
    return answers


def run_command(node: Node, arguments: list[str]) -> Answers:
    done = node.execute(*arguments)
    return {
        ("command", "exit status"): str(done.returncode),
        ("command", "standard output"): hide_varying(node, done.stdout),
        ("command", "standard error"): hide_varying(node, done.stderr),
    }


def hide_varying(node: Node, text: str) -> str:
    text = text.replace(str(node.folder), "FOLDER").replace(str(node.binary), "sojourn")
    return GENERATED_SECRET.sub("SECRET", text)


def read_warnings(node: Node) -> Answers:
    """What the node has logged about its file while it started."""
    lines = (node.folder / "log").read_text().split("\n")[:-1]
    events = [json.loads(line) for line in lines if '"WARN"' in line]
    messages = [event["message"] for event in events if "settings" in event["target"]]
    return {("log", "warnings"): "\n".join(messages)}


def observe(survey: Survey, seed: str) -> Answers:
    settings = survey.node.request("GET", "/api/v1/settings", survey.people.token).json()
    answers = {("setting", value["key"]): json.dumps(value["value"]) for value in settings["values"]}
    answers |= {("settings", member): json.dumps(settings[member]) for member in ("revision", "warnings")}
    for app in survey.list_apps():
        if app["name"] in APPS:
            answers |= {(f"the app {app['name']}", member): json.dumps(value) for member, value in app.items()}
    return answers | sample_requests(survey, Random(seed))


def sample_requests(survey: Survey, dice: Random) -> Answers:
    answers = {}
    for method, host, path in dice.choices(list_requests(survey.case), k=REQUESTS_PER_STEP):
        url = f"https://{host}{path}"
        address = dice.choice(ADDRESSES)
        email, cookie = dice.choice(list(survey.people.sessions.items()))
        headers = {"X-Original-URL": url, "X-Original-Method": method, "X-Forwarded-For": address}
        request = f"{method} {url} from {address}"
        answers[request, email] = survey.ask_forward_auth(headers | cookie)
        answers[request, "rules"] = json.dumps(survey.check({"url": url, "method": method})["rules"])
    return answers
