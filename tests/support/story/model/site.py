"""An app as its users see it, and what they have found wrong with it."""

import itertools
import math
from collections import Counter
from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path
from random import Random

from apps.browser import Browser, longest_waits
from apps.library import Library

_numbers = itertools.count(1)


def new_number() -> int:
    """For versions and names. Not even a restore brings an earlier one back."""
    return next(_numbers)


class Symptom(Enum):
    FAILED_REQUEST = "a request has failed"
    SLOW_REQUEST = "a request was slow"
    ENDED = "a server or a worker has ended"
    SIGNED_OUT = "a user was signed out"
    STILL_SIGNED_IN = "a user is still signed in"
    LOCKED_OUT = "a browser cannot sign in"
    SILENT_LOCKOUT = "`status` does not report a browser that is locked out"
    WRONG_CART = "a save was lost or repeated"
    WRONG_COUNT = "Sojourn counts other sessions"
    STALE_PAGE = "an invalidated page is served"
    LOST_PAGE = "a cached page is gone"
    SILENT_IMPORT = "the import does not warn of an app on both servers"
    WRONG_MEMORY = "a full cache does not stay level"
    WRONG_LOCK = "a lock has two holders, or none"
    WRONG_LIMIT = "a rate limit is wrong"
    LOST_JOB = "a job has not run"
    REPEATED_JOB = "a job has run twice"
    LOST_RESULT = "a wait for a job has not returned its result"
    WRONG_REPLY = "a subscriber has missed a reply, or has got one twice"
    CLOSED_SUBSCRIBER = "a subscriber was disconnected"


@dataclass(frozen=True)
class Allowance:
    """Symptoms that are no bug, because this page of the manual says so."""

    page: str
    summary: str
    symptoms: frozenset[Symptom]


@dataclass
class Site:
    library: Library
    folder: Path
    random: Random = field(default_factory=Random)
    # of the instances that the load balancer uses
    ports: list[int] = field(default_factory=list)
    last_port: int = 0
    allowances: list[Allowance] = field(default_factory=list)
    used_allowances: Counter[Allowance] = field(default_factory=Counter)
    findings: list[tuple[Symptom, str]] = field(default_factory=list)
    # when a framework that keeps its IDs has last locked a browser out, and whether `status` still has to show that
    locked_out_at: float = -math.inf
    has_new_lockout: bool = False
    # for the pages that need no session
    _stranger: Browser = field(default_factory=Browser)

    def port(self) -> int:
        self.last_port = self.random.choice(self.ports)
        return self.last_port

    def get(self, path: str, browser: Browser | None = None) -> str:
        return (browser or self._stranger).visit(self.port(), path)

    def take_longest_wait(self) -> float:
        """Since the last call."""
        return max((longest_waits.pop(port, 0) for port in self.ports), default=0)

    def allowance_for(self, symptom: Symptom) -> Allowance | None:
        return next((allowance for allowance in self.allowances if symptom in allowance.symptoms), None)

    def report(self, symptom: Symptom, details: str) -> None:
        if allowance := self.allowance_for(symptom):
            self.used_allowances[allowance] += 1
        else:
            self.findings.append((symptom, details))

    def expect(self, symptom: Symptom, actual: object, expected: object, what: str) -> None:
        if actual != expected:
            self.report(symptom, f"{what}: {actual!r} instead of {expected!r}")
