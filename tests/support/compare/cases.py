"""Random configuration files and changes, in the syntax that the last release knows, and their smaller variants."""

import json
import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from random import Random
from typing import Literal

GROUPS = ["admins", "staff", "temps"]
MACHINES = ["billing", "reports"]
APPS = ["ci", "git", "wiki", "chat"]
HOSTS = ["a.corp.test", "b.corp.test", "c.lab.corp.test", "other.test"]
APP_PATHS = ["/one", "/two", "/one/sub"]
RULE_PATHS = ["/admin", "/admin/keys", "/api", "/one", "/one/admin", "/two/api", "/callback"]
METHODS = ["POST", "OPTIONS"]
NETWORKS = ["10.0.0.0/8", "10.1.0.0/16", "192.168.0.0/16"]
SECRET = "one-secret-for-all-clients"
# Nodes replace this with a port that the comparison holds.
UPSTREAM = "http://127.0.0.1:PORT"

Value = bool | int | str | list[str]
Members = dict[str, Value]


@dataclass(frozen=True)
class Entry:
    """A table of a file with its keys, or a command with its flags."""

    head: str
    members: Members

    def to_toml(self) -> str:
        return self.head + "\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in self.members.items())

    def to_arguments(self) -> list[str]:
        words = shlex.split(self.head)
        for key, value in self.members.items():
            flag = "--" + key.replace("_", "-")
            if key == "secret":
                words.append("--secret-stdin")
            elif isinstance(value, bool):
                words.append(flag if value else f"{flag}=false")
            elif not isinstance(value, list):
                words.append(f"{flag}={value}")
            elif key == "callbacks":
                words += [f"--callback={url}" for url in value]
            else:
                words.append(f"{flag}={','.join(value)}")
        return words

    def smaller(self) -> Iterator["Entry"]:
        for dropped in self.members:
            if dropped not in ("host", "secret"):
                yield Entry(self.head, {key: value for key, value in self.members.items() if key != dropped})


@dataclass(frozen=True)
class File:
    tables: list[Entry]

    def __str__(self) -> str:
        return "".join(table.to_toml() for table in self.tables)

    def smaller(self) -> Iterator["File"]:
        for at in range(len(self.tables)):
            yield File(self.tables[:at] + self.tables[at + 1 :])
        for at, table in enumerate(self.tables):
            for smaller in table.smaller():
                yield File([*self.tables[:at], smaller, *self.tables[at + 1 :]])


Way = Literal["restart", "settings apply sojourn.toml", "settings apply sojourn.toml --replace"]
WAYS: list[Way] = ["restart", "settings apply sojourn.toml", "settings apply sojourn.toml --replace"]


@dataclass(frozen=True)
class Deployment:
    file: File
    way: Way

    def smaller(self) -> Iterator["Deployment"]:
        return (Deployment(file, self.way) for file in self.file.smaller())


@dataclass(frozen=True)
class Case:
    file: File
    steps: list[Entry | Deployment]

    def __str__(self) -> str:
        text = f"# the first sojourn.toml\n{self.file}"
        for step in self.steps:
            if isinstance(step, Deployment):
                text += f"# {step.way}, with this file\n{step.file}"
            else:
                text += f"$ sojourn {shlex.join(step.to_arguments())}\n"
        return text

    def smaller(self) -> Iterator["Case"]:
        for at in reversed(range(len(self.steps))):
            yield replace(self, steps=self.steps[:at] + self.steps[at + 1 :])
        for file in self.file.smaller():
            yield replace(self, file=file)
        for at, step in enumerate(self.steps):
            for smaller in step.smaller():
                yield replace(self, steps=[*self.steps[:at], smaller, *self.steps[at + 1 :]])


class Dice(Random):
    """Draws the parts of one case. Most are on one host, so that they affect each other."""

    def __init__(self, seed: str) -> None:
        super().__init__(seed)
        self.hosts = self.choices(HOSTS, [4, 1, 2, 1]) * 3 + self.sample(HOSTS, 2)
        # apps with the same groups also decide about the rest of their host
        self.usual_groups = self.some(GROUPS)

    def chance(self, percent: int) -> bool:
        return self.randrange(100) < percent

    def some(self, names: Sequence[str]) -> list[str]:
        return sorted(self.sample(names, self.randint(1, 2)))

    def groups(self) -> list[str]:
        return self.choices([self.usual_groups, self.some(GROUPS), []], [5, 4, 1])[0]

    def options(self) -> Members:
        choices: list[tuple[int, str, Value]] = [
            (30, "factor", self.choice([1, 2, 2, 2])),
            # longer than a run, so that no answer depends on the time
            (12, "max_age", self.choice(["2d", "3d"])),
            (22, "networks", self.some(NETWORKS)),
            (12, "public_networks", [self.choice(NETWORKS)]),
            (22, "keys", True),
            (10, "passes", True),
            (10, "agents", True),
            (18, "clients", self.some(MACHINES)),
        ]
        return {key: value for percent, key, value in choices if self.chance(percent)}

    def target(self) -> tuple[list[str], str, str]:
        methods = self.some(["GET", *METHODS]) if self.chance(18) else []
        host = self.choices(["*.corp.test", "*.lab.corp.test", self.choice(self.hosts)], [5, 1, 5])[0]
        return methods, host, self.choice(RULE_PATHS) if self.chance(50) else ""

    def policy(self, host: str, is_whole_host: bool) -> Members:
        policy: Members
        if self.chance(15):
            policy = {"public": True}
        elif self.chance(8):
            policy = {"clients_only": True, "clients": self.some(MACHINES)}
        else:
            policy = self.options()
            if self.chance(70) and (groups := self.groups()):
                policy["groups"] = groups
        if is_whole_host and self.chance(25):
            policy["send_groups"] = self.some([*GROUPS, "st*"])
        if is_whole_host and host in HOSTS and self.chance(25):
            policy["sign"] = True
        return policy

    def rule(self) -> Entry:
        methods, host, path = self.target()
        target: Members = {"host": host, "path": path, "methods": methods}
        named = {key: value for key, value in target.items() if value}
        policy = self.policy(host, not methods and not path)
        if "public" not in policy and self.chance(20):
            policy["inherit"] = True
        if "public" not in policy and self.chance(15):
            policy["exempt"] = self.some(["factor", "max_age", "networks"])
        return Entry("[[access]]", named | policy)

    def url(self) -> str:
        port = ":8443" if self.chance(5) else ""
        return f"https://{self.choice(self.hosts)}{port}{self.choice(['', '', *APP_PATHS])}"

    def connection(self) -> Members:
        url = self.url()
        page: Members = {"url": url}
        if self.chance(25):
            page["upstream"] = UPSTREAM
        if self.chance(60):
            return page
        if self.chance(10):
            return {"native": True, "device": True}
        bases = self.choices([[url], [url, self.url()], [self.url()], ["http://localhost:8000"]], [5, 2, 1, 1])[0]
        client: Members = {"callbacks": sorted({f"{base}/callback" for base in bases}), "secret": SECRET}
        return client | page if self.chance(50) else client

    def app(self, name: str) -> list[Entry]:
        members = self.connection()
        tables = [Entry(f"[apps.{name}]", members)]
        if self.chance(65):
            members["groups"] = self.groups()
        if "url" in members and self.chance(30):
            members.update(self.options())
        if "url" in members and self.chance(10):
            members["whole_host"] = self.chance(50)
        if ("callbacks" in members or "device" in members) and self.chance(10 if "groups" in members else 50):
            conditions = {key: it for key, it in self.options().items() if key in ("factor", "max_age", "networks")}
            tables.append(Entry("[[access]]", {"host": f"app:{name}", "groups": self.groups(), **conditions}))
        return tables

    def file(self, rules: int, apps: int) -> File:
        tables = [self.rule() for _ in range(rules)]
        return File(tables + [table for name in APPS[:apps] for table in self.app(name)])

    def edit(self, file: File) -> File:
        tables = [table for table in file.tables if self.chance(85)]
        for at, table in enumerate(tables):
            if "groups" in table.members and self.chance(40):
                has_options = table.head == "[[access]]"
                options = self.options() if has_options else {}
                tables[at] = Entry(table.head, {**table.members, **options, "groups": self.groups()})
        return File([*tables, self.rule()])

    def command(self, apps: list[str], file: File) -> Entry:
        """Adds the name of a new app to `apps`."""
        name = self.choice(apps)
        groups = self.groups()
        allow: Members = {"allow": groups} if groups else {"allow_everyone": True}
        maybe_allow = allow if self.chance(60) else {}
        if len(apps) < len(APPS) and self.chance(20):
            apps.append(APPS[len(apps)])
            return Entry(f"app add {apps[-1]}", self.connection() | maybe_allow)
        methods, host, path = self.target()
        target = shlex.quote(f"{','.join(methods)} {host}{path}".strip())
        policy = self.policy(host, not methods and not path)
        if policy.keys().isdisjoint({"groups", "public", "clients_only"}):
            policy["everyone"] = True
        written = [f"{it.members['host']}{it.members.get('path', '')}" for it in file.tables if "host" in it.members]
        switches: list[Members] = [{"factor": 1}, {"networks": ""}, {"max_age": ""}, {"keys": False}, {"sign": True}]
        commands = [
            *[Entry(f"settings allow {target}", policy)] * 4,
            *[Entry(f"app set {name}", self.options() or {"factor": 2})] * 4,
            *[Entry(f"app set {name}", allow)] * 2,
            *[Entry(f"group allow {self.choice(GROUPS)} {self.choice([name, target])}", {})] * 2,
            Entry(f"group disallow {self.choice(self.usual_groups)} {name}", {}),
            Entry(f"app set {name}", self.choice(switches)),
            Entry(f"app set {name}", {"url": self.url(), **maybe_allow}),
            Entry(f"app set {name}", {"callbacks": [f"{self.url()}/callback"], **maybe_allow}),
            Entry(f"app remove {name}", {}),
            Entry(f"settings unset access.{self.choice([*written, self.hosts[0]])}", {}),
            Entry("settings undo", {}),
        ]
        return self.choice(commands)

    def steps(self, file: File) -> list[Entry | Deployment]:
        apps = [name for name in APPS if f"[apps.{name}]" in str(file)]
        steps: list[Entry | Deployment] = []
        for _ in range(self.randint(2, 10)):
            if self.chance(15):
                steps.append(Deployment(self.edit(file), self.choice(WAYS)))
            else:
                steps.append(self.command(apps, file))
        return steps

    def rare_command(self, apps: list[str]) -> Entry:
        """Edits a single value of an app, adds a removed app again, or undoes an earlier change."""
        name = self.choice(apps)
        member = self.choice(["groups", "factor", "networks", "whole_host"])
        commands = [
            Entry(f"settings unset apps.{name}.{member}", {}),
            Entry(f"settings set apps.{name}.whole_host={self.choice(['true', 'false'])}", {}),
            Entry(f"settings allow {name}", {"groups": self.some(GROUPS)}),
            Entry(f"app set {name}", {"upstream": self.choice([UPSTREAM, ""])}),
            Entry(f"app remove {name}", {}),
            Entry(f"app add {self.choice(APPS)}", self.connection()),
            Entry("settings undo", {}),
            Entry(f"settings undo {self.randint(2, 5)}", {}),
        ]
        return self.choice(commands)

    def changes(self, file: File) -> list[Entry | Deployment]:
        apps = [name for name in APPS if f"[apps.{name}]" in str(file)]
        steps = self.steps(file)
        for _ in range(2):
            steps.insert(self.randint(1, len(steps)), self.rare_command(apps))
        return steps
