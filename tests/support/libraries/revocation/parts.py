"""Runs the checks of a scenario. A failed one does not hide the results of the others."""

import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from apps.browser import Failed
from apps.launcher import Launcher
from apps.resp import ErrorReply
from nodes import Refused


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


def run_checks(checks: Callable[[Path, Launcher, Results], None], binary: Path, installed: Path) -> bool:
    """Returns whether all have passed."""
    results = Results()
    with ExitStack() as at_end:
        folder = Path(at_end.enter_context(tempfile.TemporaryDirectory(prefix="sojourn-revocation-")))
        checks(binary, Launcher(installed, folder, at_end), results)
        if results.failed:
            # Express answers 200 although its save has failed, as in an election, and only logs the error
            print(f"the apps' log ends with:\n{(folder / 'server.log').read_text()[-4000:]}")
    return not results.failed
