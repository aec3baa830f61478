"""The scenario `moves`: Celery and Sidekiq move from Redis while jobs arrive, by the guide and without a stop."""

import signal
import subprocess
import tempfile
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from nodes import TIMEOUT_SECS, free_ports, is_listening, new_member, wait_until

from moves.queue_app import (
    Library,
    QueueApp,
    list_libraries,
    stop_web_server,
    stop_worker,
)


class Move:
    """An app that runs on Redis, and an import that follows it."""

    def __init__(self, binary: Path, library: Library, folder: Path, at_end: ExitStack) -> None:
        web, cluster, redis, old_port = free_ports(4)
        ports = {"web": web, "cluster": cluster, "redis": redis}
        self.node = new_member(binary, folder / "node", "127.0.0.1", ports, {})
        at_end.callback(self.node.stop, signal.SIGKILL)
        self.node.start()
        self.new_url = self.node.run("app", "add", "shop", "--redis")

        options = ["--port", str(old_port), "--bind", "127.0.0.1", "--save", "", "--notify-keyspace-events", "KA"]
        server = subprocess.Popen(["redis-server", *options], cwd=folder, stdout=subprocess.DEVNULL)
        at_end.callback(server.kill)
        wait_until("redis-server listens", lambda: is_listening(old_port))
        self.old_url = f"redis://127.0.0.1:{old_port}"

        self.app = QueueApp(library, folder, at_end)
        self.old_worker = self.app.start_worker(self.old_url)
        self.old_web_server = self.app.start_web_server("old", self.old_url)
        self.app.wait_for_more("ran")

        self._log = folder / "import.log"
        with self._log.open("w") as log:
            command = [str(binary), "import", self.old_url, "--app", "shop", "--follow"]
            self._import = subprocess.Popen(
                command, cwd=folder, env=self.node.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        at_end.callback(self._import.kill)
        wait_until("the import follows", lambda: "next: stop all" in self._log.read_text())

    def interrupt_import(self) -> tuple[int, str]:
        self._import.send_signal(signal.SIGINT)
        return self._import.wait(TIMEOUT_SECS), self._log.read_text()

    def run_all_jobs(self) -> str:
        self.app.wait_until_all_ran()
        accepted = len(self.app.jobs("accepted"))
        return f"all {accepted} jobs ran, with {len(self.app.jobs('ran')) - accepted} repeated runs"


def move_with_a_stop(move: Move) -> tuple[bool, str]:
    app = move.app
    stop_worker(move.old_worker)
    # so that jobs wait during the move
    app.wait_for_more("accepted")
    stop_web_server(move.old_web_server)
    waiting = len(app.jobs("accepted")) - len(app.jobs("ran"))
    status, output = move.interrupt_import()
    if status != 0 or "all keys are copied" not in output or "warning" in output:
        return False, output
    app.start_worker(move.new_url)
    web_server = app.start_web_server("new", move.new_url)
    move.node.run("import", "--finish", "--app", "shop")
    stop_web_server(web_server)
    result = move.run_all_jobs()
    return sorted(app.jobs("ran")) == sorted(app.jobs("accepted")), f"{waiting} jobs waited; {result}"


def move_web_server_first(move: Move) -> tuple[bool, str]:
    app = move.app
    web_server = app.start_web_server("new", move.new_url)
    stop_web_server(move.old_web_server)
    app.wait_until_all_ran(of="old")
    stop_worker(move.old_worker)
    app.start_worker(move.new_url)
    app.wait_for_more("ran", of="new")
    status, output = move.interrupt_import()
    if status != 0 or "used both servers" not in output:
        return False, output
    move.node.run("import", "--finish", "--app", "shop")
    stop_web_server(web_server)
    return True, f"the import warned; {move.run_all_jobs()}"


def move_worker_first(move: Move) -> tuple[bool, str]:
    app = move.app
    stop_worker(move.old_worker)
    # more than the new worker has to run below, because the last ones may still be on their way
    app.wait_for_more("accepted")
    app.wait_for_more("accepted")
    app.start_worker(move.new_url)
    app.wait_for_more("ran")
    app.wait_for_more("accepted")
    stop_web_server(move.old_web_server)
    status, output = move.interrupt_import()
    if status != 1 or f" in {app.library.queue} (database 0)" not in output:
        return False, output

    # as the hint says
    worker = app.start_worker(move.old_url)
    result = move.run_all_jobs()
    again = ("import", move.old_url, "--app", "shop")
    wait_until("the import succeeds", lambda: move.node.accepts(*again))
    stop_worker(worker)
    return True, f"the import failed and named {app.library.queue}; after its hint, {result}"


ORDERS: dict[str, Callable[[Move], tuple[bool, str]]] = {
    "with a stop": move_with_a_stop,
    "web server first": move_web_server_first,
    "worker first": move_worker_first,
}


def run_moves(binary: Path, installed: Path) -> bool:
    """Returns whether it has passed."""
    has_passed = True
    for library in list_libraries(installed):
        for name, run in ORDERS.items():
            with ExitStack() as at_end:
                folder = Path(at_end.enter_context(tempfile.TemporaryDirectory(prefix="sojourn-libraries-")))
                try:
                    is_right, result = run(Move(binary, library, folder, at_end))
                except TimeoutError as error:
                    is_right, result = False, f"{error}\n{(folder / 'app.log').read_text()[-2000:]}"
            print(f"{library.name}, {name}: {'' if is_right else 'FAILED: '}{result}", flush=True)
            has_passed &= is_right
    return has_passed
