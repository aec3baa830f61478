"""All that an app's users remember, and the routes that they take."""

from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum

from apps.library import Library

from story.model.jobs import Jobs
from story.model.limits import Lock, RateLimit
from story.model.pages import Pages
from story.model.replies import Replies
from story.model.sessions import Sessions
from story.model.site import Site


class Route(Enum):
    SIGN_IN = "sign in"
    SIGN_OUT = "sign out"
    SIGN_OUT_EVERYWHERE = "sign out everywhere"
    SIGN_OUT_OTHERS = "sign out other devices"
    CART = "cart"
    LARGE_SESSION = "large session"
    FAILED_FORM = "failed form"
    REPLY = "reply by pub/sub"
    PAGE = "cached page"
    INVALIDATION = "invalidation"
    LOCK = "lock"
    RATE_LIMIT = "rate limit"
    JOB = "job"
    BULK_JOBS = "jobs in bulk"
    FLAKY_JOB = "job that fails once"
    AWAITED_JOBS = "jobs whose results the app awaits"


# redis-server lacks SOJOURN.REVOKE
ONLY_ON_SOJOURN = {Route.SIGN_OUT_EVERYWHERE, Route.SIGN_OUT_OTHERS}
ONLY_WITH_WORKER = {
    Route.PAGE,
    Route.INVALIDATION,
    Route.LOCK,
    Route.RATE_LIMIT,
    Route.JOB,
    Route.BULK_JOBS,
    Route.FLAKY_JOB,
}


def routes_of(library: Library, uses_streams: bool) -> list[Route]:
    missing = set() if library.worker else set(ONLY_WITH_WORKER)
    if "SIGN_OUT_RECIPE" not in library.recipes:
        missing.add(Route.SIGN_OUT_OTHERS)
    if not uses_streams:
        missing.add(Route.AWAITED_JOBS)
    return [route for route in Route if route not in missing]


@dataclass
class Crowd:
    """Users who share no session, page, lock or limit with another crowd. A backup is a copy of this."""

    sessions: Sessions
    pages: Pages
    lock: Lock = field(default_factory=Lock)
    rate_limit: RateLimit = field(default_factory=RateLimit)

    @staticmethod
    def of(users: list[str]) -> "Crowd":
        return Crowd(Sessions(users), Pages(users))

    def take(self, route: Route, site: Site, jobs: Jobs, replies: Replies) -> None:
        actions: dict[Route, Callable[[Site], None]] = {
            Route.SIGN_IN: self.sessions.sign_in,
            Route.SIGN_OUT: self.sessions.sign_out,
            Route.SIGN_OUT_EVERYWHERE: self.sessions.sign_out_everywhere,
            Route.SIGN_OUT_OTHERS: self.sessions.sign_out_others,
            Route.CART: self.sessions.add_to_cart,
            Route.LARGE_SESSION: self.sessions.enlarge,
            Route.FAILED_FORM: self.sessions.fail_form,
            Route.REPLY: replies.receive,
            Route.PAGE: self.pages.open,
            Route.INVALIDATION: self.pages.invalidate,
            Route.LOCK: self.lock.pass_on,
            Route.RATE_LIMIT: self.rate_limit.send,
            Route.JOB: jobs.add,
            Route.BULK_JOBS: jobs.add_in_bulk,
            Route.FLAKY_JOB: jobs.add_flaky,
            Route.AWAITED_JOBS: jobs.add_awaited,
        }
        actions[route](site)

    def check(self, site: Site) -> None:
        self.sessions.check(site)
        if site.library.worker:
            self.pages.check(site)
