"""Runs the parts of a scenario. A failed part does not hide the results of the others."""

import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from apps.resp import ErrorReply
from nodes import Refused

from revocation.browser import Failed
from revocation.instances import Launcher


@dataclass
class Results:
    failed: list[str] = field(default_factory=list)

    @contextmanager
    def checking(self, name: str) -> Iterator[None]:
        """Records a failure of the block, and goes on after it."""
        print(name, flush=True)
        try:
            yield
        except (Failed, Refused, ErrorReply, TimeoutError) as error:
            print(f"FAILED {error}", flush=True)
            self.failed.append(name)


Part = Callable[[Path, Launcher, Results], None]


def run_parts(parts: dict[str, Part], binary: Path, installed: Path) -> bool:
    """Returns whether all have passed. Each has a folder and processes of its own."""
    results = Results()
    for name, part in parts.items():
        with results.checking(f"-- {name}"), ExitStack() as at_end:
            folder = Path(at_end.enter_context(tempfile.TemporaryDirectory(prefix="sojourn-revocation-")))
            part(binary, Launcher(installed, folder, at_end), results)
    return not results.failed
