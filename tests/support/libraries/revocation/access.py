"""A user who may no longer open an OIDC app is signed out of it. A change that keeps their access signs nobody out."""

import time
from pathlib import Path

from apps.accounts import email_of
from apps.browser import Browser, expect
from apps.launcher import Launcher
from nodes import wait_until

from revocation.installation import Installation
from revocation.oidc import OIDC_PROGRAMS, OidcApp, start_oidc_app
from revocation.parts import Results, run_checks

SIGN_OUT_SECS = 10
DISABLED, LEAVER, MOVER, BYSTANDER = USERS = ["17", "18", "19", "20"]


class Office:
    """Three apps that only the group `staff` may open, with all users signed in to each."""

    def __init__(self, binary: Path, launcher: Launcher, results: Results) -> None:
        installation = Installation(binary, launcher.folder, launcher.at_end, USERS)
        self.run = installation.nodes[1].run
        self._results = results
        self.run("group", "add", "staff")
        self.run("group", "join", "staff", *map(email_of, USERS))
        flags = ["--allow", "staff", "--sojourn-users"]
        self.apps = [start_oidc_app(installation, launcher, name, *flags) for name in OIDC_PROGRAMS]
        self.browsers = {(app.name, user): Browser() for app in self.apps for user in USERS}
        for app in self.apps:
            for user in USERS:
                app.sign_in(self.browsers[app.name, user], user)

    def is_signed_in(self, app: OidcApp, user: str) -> bool:
        return self.browsers[app.name, user].copy().session(app.port).user == user

    def expect_sign_out(self, user: str, *command: str) -> None:
        self.run(*command)
        deadline = time.monotonic() + SIGN_OUT_SECS
        for app in self.apps:
            with self._results.checking(f"{app.name}: {' '.join(command)}"):
                self._wait_until_signed_out(app, user, deadline)

    def _wait_until_signed_out(self, app: OidcApp, user: str, deadline: float) -> None:
        what = f"user {user} is signed out of {app.name}"
        wait_until(what, lambda: not self.is_signed_in(app, user), deadline - time.monotonic())


def make_changes_that_keep_access(office: Office) -> None:
    mover = email_of(MOVER)
    office.run("group", "add", "sales")
    office.run("group", "join", "sales", mover)
    for app in office.apps:
        office.run("app", "set", app.name, "--allow", "staff,sales", "--title", "Office")
    office.run("group", "leave", "staff", mover)
    office.run("group", "join", "staff", mover)
    for app in office.apps:
        office.run("app", "set", app.name, "--allow", "staff")
    office.run("group", "leave", "sales", mover)


def check_access(binary: Path, launcher: Launcher, results: Results) -> None:
    office = Office(binary, launcher, results)
    # the sign-outs after these changes show that Sojourn has dealt with them, so nothing has to sleep
    make_changes_that_keep_access(office)
    office.expect_sign_out(DISABLED, "user", "disable", email_of(DISABLED))
    for app in office.apps:
        with results.checking(f"{app.name}: the others stay signed in"):
            expect(office.is_signed_in(app, LEAVER), True, f"{app.name}: user {LEAVER} is signed in")
    office.expect_sign_out(LEAVER, "group", "leave", "staff", email_of(LEAVER))

    office.run("group", "join", "staff", email_of(LEAVER))
    for app in office.apps:
        with results.checking(f"{app.name}: users who kept their access stay signed in"):
            for user in (MOVER, BYSTANDER):
                expect(office.is_signed_in(app, user), True, f"{app.name}: user {user} is signed in")
        with results.checking(f"{app.name}: a user who joins again signs in with the same browser"):
            expect(office.is_signed_in(app, LEAVER), False, f"{app.name}: the old session is valid")
            app.sign_in(office.browsers[app.name, LEAVER], LEAVER)


def run_access(binary: Path, installed: Path) -> bool:
    """Returns whether it has passed."""
    return run_checks(check_access, binary, installed)
