"""Reads the `app.toml` of each folder."""

import tomllib
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from manual import code_block, replace

HERE = Path(__file__).resolve().parent


@dataclass(frozen=True)
class Library:
    # of its folder, and of its app in Sojourn
    name: str
    # programs in that folder; the suffix selects the interpreter
    server: str
    worker: str | None = None
    # the flags of `sojourn app set` that name its cache
    cache: list[str] = field(default_factory=list)
    # variables with code: the block of the manual's `page` that has `marker`, after `replace`; or else `code`
    recipes: dict[str, dict[str, Any]] = field(default_factory=dict)
    # further variables; the seed of a story chooses one set
    variants: list[dict[str, str]] = field(default_factory=lambda: [{}])
    # otherwise, only a user who is signed in has a cart
    stores_visitors: bool = True
    # the list with the jobs that are due, if a story is to move the worker first, against the manual
    queue: str | None = None
    # its queue takes the IDs of jobs from a counter
    numbers_jobs: bool = False
    # with the variable STREAM_QUEUE, its server and its worker also run a queue that needs streams
    has_stream_queue: bool = False
    # its worker subscribes, so a move of the connector disconnects it
    worker_subscribes: bool = False
    # after so long without a reply, its Redis client gives up
    timeout_secs: float = 30
    # as in docs/reference/frameworks.md
    keeps_revoked_id: bool = False
    # the SQLite database from which it loads the sessions that its cache lacks
    sql_file: str | None = None

    @property
    def folder(self) -> Path:
        return HERE / self.name

    def recipe(self, variable: str) -> str:
        source = self.recipes[variable]
        return source.get("code") or replace(code_block(source["page"], source["marker"]), source.get("replace", {}))


LIBRARIES = {
    file.parent.name: Library(file.parent.name, **tomllib.loads(file.read_text()))
    for file in sorted(HERE.glob("*/app.toml"))
}
