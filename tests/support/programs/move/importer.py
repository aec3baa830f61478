"""Runs `sojourn import` for one app."""

import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

from checks import expect
from nodes import TIMEOUT_SECS, Node, wait_until
from stage import Stage


class Importer:
    def __init__(self, stage: Stage, node: Node, source_url: str, app_name: str) -> None:
        self._stage = stage
        self._node = node
        self._app_name = app_name
        self._arguments = ["import", source_url, "--app", app_name]

    def run(self) -> None:
        self._node.run(*self._arguments)

    @contextmanager
    def twice(self) -> Iterator[None]:
        """Imports before the block and after it."""
        self.run()
        yield
        self.run()

    @contextmanager
    def following(self) -> Iterator[None]:
        """Runs the block after the first pass of `--follow`, and then presses Ctrl-C."""
        node = self._node
        log = self._stage.new_log(f"import-{self._app_name}")
        with log.open("w") as output:
            command = [str(node.binary), *self._arguments, "--follow"]
            process = subprocess.Popen(
                command, cwd=node.folder, env=node.environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output
            )
        try:
            wait_until("the import follows", lambda: "next: " in log.read_text() or process.poll())
            expect("all keys are copied" in log.read_text(), f"the import lacks keys: {log.read_text()}")
            yield
            expect(process.poll() is None, f"the import has ended before Ctrl-C: {log.read_text()}")
            process.send_signal(signal.SIGINT)
            expect(process.wait(TIMEOUT_SECS) == 0, f"the import fails after Ctrl-C: {log.read_text()}")
            expect("warning" not in log.read_text(), f"the import warns: {log.read_text()}")
        finally:
            process.kill()
            process.wait()
