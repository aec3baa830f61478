"""Each job that an app has accepted runs once, and a server that waits for it gets its result.

Jobs may still wait while the next event begins.
"""

import re
import time
from collections import Counter
from dataclasses import dataclass

from story.model.site import Allowance, Site, Symptom, new_number

# Bull finds a job again that a worker has lost after a minute, and Laravel after 90 seconds
PATIENCE_SECS = 150
# after so long, a worker has also acknowledged the job that it has run
RECENT_SECS = 30
POLL_SECS = 0.05


@dataclass
class Job:
    # of the instance that has accepted it
    port: int
    accepted_at: float
    may_repeat: Allowance | None
    must_run: bool
    # that instance waits for the result, and must still get it
    is_awaited: bool
    runs: int = 0
    ran_at: float | None = None

    def is_pending(self) -> bool:
        must_still_run = self.must_run and not self.runs
        return must_still_run or self.is_awaited


class Jobs:
    def __init__(self) -> None:
        self._jobs: dict[str, Job] = {}
        self._patience_secs = PATIENCE_SECS

    def add(self, site: Site) -> None:
        self._send(site, "/job?id=", ["job"])

    def add_in_bulk(self, site: Site) -> None:
        self._send(site, "/bulk?ids=", ["bulk", "bulk", "flaky-bulk"])

    def add_flaky(self, site: Site) -> None:
        self._send(site, "/job?id=", ["flaky"])

    def add_awaited(self, site: Site) -> None:
        """In the app's queue that needs streams."""
        kinds = site.random.choice([["awaited"], ["awaited", "flaky-awaited"]])
        self._send(site, "/awaited?ids=", kinds, is_awaited=not site.allowance_for(Symptom.LOST_RESULT))

    def check(self, site: Site) -> None:
        self._check_runs(site)
        self._check_results(site)

    def _check_runs(self, site: Site) -> None:
        runs = count_runs(site)
        now = time.monotonic()
        for name, job in self._jobs.items():
            if runs[name] > max(job.runs, 1):
                if job.may_repeat:
                    site.used_allowances[job.may_repeat] += 1
                else:
                    site.report(Symptom.REPEATED_JOB, f"{name} has run {runs[name]} times")
            if runs[name] > job.runs:
                job.runs, job.ran_at = runs[name], now
            if job.must_run and not job.runs and now - job.accepted_at > self._patience_secs:
                site.report(Symptom.LOST_JOB, f"{name}, accepted {now - job.accepted_at:.0f} s ago")
                job.must_run = job.is_awaited = False
                # the run has failed, so it need not wait that long again
                self._patience_secs = RECENT_SECS

    def _check_results(self, site: Site) -> None:
        results = read_results(site)
        for name, job in self._jobs.items():
            if not job.is_awaited:
                continue
            waited_secs = time.monotonic() - job.accepted_at
            if name in results:
                site.expect(Symptom.LOST_RESULT, results[name], name, f"the result of {name}")
                job.is_awaited = False
            elif waited_secs > self._patience_secs:
                site.report(Symptom.LOST_RESULT, f"{name}, accepted {waited_secs:.0f} s ago, has run {job.runs} times")
                job.is_awaited = False
                self._patience_secs = RECENT_SECS

    def wait_for_all(self, site: Site, port: int | None = None) -> None:
        """With a port, only for the jobs of that instance."""
        self.check(site)
        while any(job.is_pending() and port in (None, job.port) for job in self._jobs.values()):
            time.sleep(POLL_SECS)
            self.check(site)

    def wait_for_results(self, site: Site, port: int) -> None:
        """Until the instance at this port waits for no job."""
        while any(job.is_awaited and job.port == port for job in self._jobs.values()):
            time.sleep(POLL_SECS)
            self.check(site)

    def abandon_results(self, port: int) -> None:
        """The waits of an instance end with it. Its jobs must still run."""
        for job in self._jobs.values():
            if job.port == port:
                job.is_awaited = False

    def recent(self) -> list[str]:
        """The jobs that may still be in the queue."""
        since = time.monotonic() - RECENT_SECS
        return [name for name, job in self._jobs.items() if job.ran_at is None or job.ran_at > since]

    def allow_repeats(self, names: list[str], allowance: Allowance) -> None:
        for name in names:
            self._jobs[name].may_repeat = allowance

    def allow_loss(self, names: list[str]) -> None:
        for name in names:
            job = self._jobs[name]
            job.must_run = job.is_awaited = False

    def _send(self, site: Site, path: str, kinds: list[str], is_awaited: bool = False) -> None:
        names = [f"{kind}-{new_number()}" for kind in kinds]
        site.get(path + ",".join(names))
        may_repeat = site.allowance_for(Symptom.REPEATED_JOB)
        must_run = not site.allowance_for(Symptom.LOST_JOB)
        for name in names:
            self._jobs[name] = Job(site.last_port, time.monotonic(), may_repeat, must_run, is_awaited)


def count_runs(site: Site) -> Counter[str]:
    file = site.folder / "runs"
    return Counter(file.read_text().split() if file.exists() else [])


def read_results(site: Site) -> dict[str, str]:
    """What the servers' waits have returned, by the name of the job."""
    file = site.folder / "results"
    return dict(re.findall(r"^(\S+) (.*)\n", file.read_text(), re.MULTILINE)) if file.exists() else {}
