"""One app: its processes, its users, and the routes that they have taken."""

import shutil
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from apps.browser import Failed
from apps.launcher import Launcher, Program
from apps.library import Library
from apps.resp import ErrorReply, call
from nodes import Refused, wait_until

from story.model.jobs import Jobs
from story.model.replies import Replies
from story.model.routes import ONLY_ON_SOJOURN, Crowd, Route, routes_of
from story.model.sessions import Sessions
from story.model.site import Allowance, Site, Symptom

USERS = ["17", "18"]
# opens no page between two revocations, so that these find sessions from before an import or an upgrade
SLEEPER = "19"
GUESTS = ["98", "99"]
# more would only slow each other down, and the nodes too
STARTS = threading.Semaphore(2)


@dataclass(frozen=True)
class Pace:
    """The pauses between two routes."""

    during_round_secs: float
    afterwards_secs: float


class Shop:
    def __init__(self, library: Library, variant: dict[str, str], launcher: Launcher, pace: Pace) -> None:
        self.library = library
        self.name = library.name
        self.launcher = launcher.inside(library.name)
        self.site = Site(library, self.launcher.folder)
        self.crowd = Crowd.of(USERS)
        self.sleeper = Sessions([SLEEPER])
        self.jobs = Jobs()
        self.replies = Replies()
        self.url = ""
        # while the app, or one of its instances, uses it
        self.redis: Program | None = None
        self.has_moved_out = False
        # applies to the servers and workers that start from now on
        self.uses_streams = library.has_stream_queue
        # since the present event began, and not by guests
        self.taken: set[Route] = set()
        self._has_guests = False
        self._new_users = map(str, range(int(SLEEPER) + 1, int(GUESTS[0])))
        self._variant = variant
        self._pace = pace
        self._servers: list[Program] = []
        self._worker: Program | None = None

    def start(self, url: str) -> None:
        self.add_server(url)
        self.restart_worker()

    def stop(self) -> None:
        while self._servers:
            self.remove_oldest_server()
        self.stop_worker()

    def add_server(self, url: str) -> None:
        self.url = url
        self.replies.reconnect(url)
        with STARTS:
            self._servers.append(self.launcher.start_server(self.library, url, **self._variables()))
        self.site.ports.append(self._servers[-1].port)

    def remove_oldest_server(self) -> int:
        """Returns its port. While there is a worker, the server first gets the results that it waits for."""
        port = self.site.ports[0]
        if self._worker:
            self.jobs.wait_for_results(self.site, port)
        self.jobs.abandon_results(port)
        self._servers.pop(0).kill()
        return self.site.ports.pop(0)

    def restart_worker(self, url: str = "") -> None:
        self.stop_worker()
        if self.library.worker:
            self._worker = self.launcher.start_worker(self.library, url or self.url, **self._variables())

    def _variables(self) -> dict[str, str]:
        return self._variant | ({"STREAM_QUEUE": "1"} if self.uses_streams else {})

    def has_worker_ended(self) -> bool:
        return self._worker is not None and self._worker.has_ended()

    def stop_worker(self) -> None:
        if self._worker:
            self._worker.stop()
            self._worker = None

    def possible_routes(self) -> list[Route]:
        routes = routes_of(self.library, self.uses_streams)
        return [route for route in routes if not (self.redis and route in ONLY_ON_SOJOURN)]

    def take_round(self, must_stop: threading.Event | None = None) -> None:
        """The users take each route once, in a random order. Guests stop early."""
        routes = self.possible_routes()
        self.site.random.shuffle(routes)
        for route in routes:
            self.take(route)
            if (must_stop or threading.Event()).wait(self._pace.during_round_secs) and self._has_guests:
                return

    def take_routes_until(self, must_stop: threading.Event) -> None:
        while not must_stop.wait(self.site.random.uniform(0, 2 * self._pace.afterwards_secs)):
            self.take(self.site.random.choice(self.possible_routes()))

    def take(self, route: Route) -> None:
        with self.reporting_failure():
            self.crowd.take(route, self.site, self.jobs, self.replies)
        if not self._has_guests:
            self.taken.add(route)

    def check(self) -> None:
        """Compares all that the users remember with the app."""
        with self.reporting_failure():
            self.crowd.check(self.site)
        self.jobs.check(self.site)
        if self.has_worker_ended():
            self.site.report(Symptom.ENDED, f"see {self.launcher.folder}/worker.log")
            self.restart_worker()

    def wait_until_indexed(self) -> None:
        """After an upgrade, a restore or a change of its settings, revocations get TRYAGAIN for a moment."""

        def can_list() -> bool:
            try:
                return call(self.url, "SOJOURN.SESSIONS", "nobody") == []
            except ErrorReply as error:
                if not str(error).startswith("TRYAGAIN"):
                    raise
                return False

        if not self.redis:
            wait_until(f"the sessions of {self.name} are indexed", can_list)

    def excuse_timeout(self, allowance: Allowance) -> None:
        """A command that a library has given up may still run. So if that has done harm, new users replace the old."""
        self.jobs.allow_loss(self.jobs.recent())
        self.jobs.allow_repeats(self.jobs.recent(), allowance)
        if self.site.findings:
            self.site.findings.clear()
            self.site.used_allowances[allowance] += 1
            self.crowd = Crowd.of([next(self._new_users) for _ in USERS])
            self.sleeper = Sessions([next(self._new_users)])

    def delete_sessions_in_sql(self, user: str = "") -> None:
        """Those of one user, or all."""
        if self.library.sql_file:
            self.site.get(f"/delete-rows?user={user}" if user else "/delete-rows")

    def back_up_sql(self) -> None:
        if self.library.sql_file:
            shutil.copy(self.launcher.folder / self.library.sql_file, self.launcher.folder / "backup.sqlite3")

    def restore_sql(self) -> None:
        if self.library.sql_file:
            shutil.copy(self.launcher.folder / "backup.sqlite3", self.launcher.folder / self.library.sql_file)

    def sign_in_sleeper(self) -> None:
        self.sleeper.sign_in_all(self.site)
        self.sleeper.devices[0].enlarge(self.site)

    @contextmanager
    def reporting_failure(self) -> Iterator[None]:
        try:
            yield
        except (Failed, Refused, ErrorReply) as error:
            self.site.report(Symptom.FAILED_REQUEST, str(error))

    @contextmanager
    def allowing(self, *allowances: Allowance) -> Iterator[None]:
        self.site.allowances += allowances
        try:
            yield
        finally:
            for allowance in allowances:
                self.site.allowances.remove(allowance)

    @contextmanager
    def guests(self, allowance: Allowance) -> Iterator[Crowd]:
        """Guests come while the manual promises little. The usual users stay away, and must not notice anything."""
        usual, self.crowd, self._has_guests = self.crowd, Crowd.of(GUESTS), True
        try:
            with self.allowing(allowance):
                yield self.crowd
        finally:
            self.crowd, self._has_guests = usual, False
            self.replies.reconnect(self.url)
            self.site.take_longest_wait()
