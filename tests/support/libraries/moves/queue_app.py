"""The web servers and workers of an app with a queue, and the files in which they note their jobs."""

import os
import subprocess
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from nodes import TIMEOUT_SECS, wait_until

HERE = Path(__file__).resolve().parent
# includes the start of a worker
JOBS_TIMEOUT_SECS = 300


@dataclass(frozen=True)
class Library:
    name: str
    web_server: list[str]
    worker: list[str]
    environment: dict[str, str]
    # the list of the jobs that are due
    queue: str


def list_libraries(installed: Path) -> list[Library]:
    python = [str(installed / "python/bin/python"), "-B"]
    celery_worker = ["-m", "celery", "--quiet", "--app=celery_app", "worker", "--concurrency=2", "--without-mingle"]
    ruby = installed / "ruby/usr"
    gems = [ruby / "share/rubygems-integration/all", *ruby.glob("lib/*/rubygems-integration/*")]
    folders = [ruby / "lib/ruby/vendor_ruby", *ruby.glob("lib/*/ruby/vendor_ruby/*")]
    sidekiq_app = str(HERE / "sidekiq_app.rb")
    return [
        Library(
            name="celery",
            web_server=[*python, str(HERE / "celery_app.py")],
            worker=[*python, *celery_worker],
            environment={"PYTHONPATH": str(HERE), "PYTHONWARNINGS": "ignore"},
            queue="celery",
        ),
        Library(
            name="sidekiq",
            web_server=["ruby", sidekiq_app],
            worker=["ruby", str(ruby / "bin/sidekiq"), "--require", sidekiq_app, "--concurrency", "2"],
            # the empty entry at the end stands for the system's gems
            environment={"GEM_PATH": "".join(f"{folder}:" for folder in gems), "RUBYLIB": ":".join(map(str, folders))},
            queue="queue:default",
        ),
    ]


class QueueApp:
    def __init__(self, library: Library, folder: Path, at_end: ExitStack) -> None:
        self.library = library
        self._folder = folder
        self._at_end = at_end
        self._log = at_end.enter_context((folder / "app.log").open("ab"))
        for name in ("accepted", "ran"):
            (folder / name).touch()

    def start_web_server(self, name: str, url: str) -> "subprocess.Popen[bytes]":
        """Returns once it has added some jobs."""
        process = self._start([*self.library.web_server, name], url)
        self.wait_for_more("accepted", of=name)
        return process

    def start_worker(self, url: str) -> "subprocess.Popen[bytes]":
        return self._start(self.library.worker, url)

    def jobs(self, state: str, of: str = "") -> list[str]:
        """The jobs that were `accepted`, or that `ran`. Their names begin with that of their web server."""
        return [job for job in (self._folder / state).read_text().split() if job.startswith(of)]

    def wait_for_more(self, state: str, of: str = "") -> None:
        goal = len(self.jobs(state, of)) + 20
        wait_until(f"more jobs are in `{state}`", lambda: len(self.jobs(state, of)) >= goal, JOBS_TIMEOUT_SECS)

    def wait_until_all_ran(self, of: str = "") -> None:
        def have_all_run() -> bool:
            return set(self.jobs("accepted", of)) <= set(self.jobs("ran"))

        wait_until("every job has run", have_all_run, JOBS_TIMEOUT_SECS)

    def _start(self, command: list[str], url: str) -> "subprocess.Popen[bytes]":
        environment = {"PATH": os.environ["PATH"], "REDIS_URL": url, **self.library.environment}
        process = subprocess.Popen(
            command, cwd=self._folder, env=environment, stdin=subprocess.PIPE, stdout=self._log, stderr=self._log
        )
        self._at_end.callback(stop_worker, process)
        return process


def stop_web_server(process: "subprocess.Popen[bytes]") -> None:
    process.communicate(timeout=TIMEOUT_SECS)


def stop_worker(process: "subprocess.Popen[bytes]") -> None:
    """Lets it finish its jobs, and put the delayed ones back."""
    process.terminate()
    try:
        process.wait(TIMEOUT_SECS)
    finally:
        process.kill()
