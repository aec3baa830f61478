"""Revocations in apps that do not keep their defaults. tests/story has those that do."""

from pathlib import Path

from apps.browser import Browser, expect
from apps.launcher import Launcher
from apps.library import LIBRARIES
from apps.resp import call
from manual import replace

from revocation.installation import Installation
from revocation.parts import Results, run_checks

USER = "17"
# the beginning of each library's session keys; Express's default belongs to Sojourn
PREFIXES = {"express-own-user": "shop:", "django": ":1:", "flask": "session:", "php": "PHPREDIS_SESSION:"}


def revoke(installation: Installation, app: str) -> str:
    """Returns the warnings."""
    done = installation.nodes[1].execute("session", "revoke", "--app", app, "--user", USER)
    expect(done.returncode, 0, f"the status of `session revoke`, after {done.stderr!r}")
    return done.stderr


def check_php_that_keeps_the_id(installation: Installation, launcher: Launcher) -> None:
    url = installation.add_app("lenient")[0]
    lenient = launcher.start_server(LIBRARIES["php"], url, KEEP_ID="1").port
    browser = Browser()
    browser.sign_in(lenient, USER)
    stolen = browser.copy()
    revoke(installation, "lenient")
    expect(browser.session(lenient).user, None, "the user at the next request")
    # the form is accepted, because its CSRF token was saved, but nobody is signed in under the revoked ID
    for user in (USER, "18"):
        browser.sign_in(lenient, user)
        expect(browser.session(lenient).user, None, f"the user after {user} has signed in with the revoked ID")
    browser.sign_in(launcher.start_server(LIBRARIES["php"], url).port, USER)
    expect(browser.session(lenient).user, USER, "the user after a sign-in with session_regenerate_id()")
    expect(stolen.session(lenient).user, None, "the user of the old cookie")


def check_django_with_cached_db(installation: Installation, launcher: Launcher) -> None:
    """After `cache.clear()`, only SQL has the session."""
    url = installation.add_app("cached")[0]
    library = LIBRARIES["django-cached-db"]
    port = launcher.start_server(library, url, **library.variants[0]).port
    browser = Browser()
    browser.sign_in(port, USER)
    call(url, "FLUSHDB")
    done = installation.nodes[1].execute("session", "revoke", "--app", "cached", "--user", USER)
    expect((done.returncode, "django_session" in done.stderr), (1, True), "`session revoke` fails, and names the table")
    browser.visit(port, f"/delete-rows?user={USER}")
    expect(browser.session(port).user, None, "the user after the manual's code has run")
    browser.sign_in(port, USER)
    expect(browser.session(port).user, USER, "the user after a new sign-in")


def check_app_with_prefix(installation: Installation, launcher: Launcher, name: str) -> None:
    """Its users have the IDs of Sojourn's users, who stay signed in."""
    library, variables = LIBRARIES[name], {"ONLY_SESSIONS": "1"}
    if name == "express-own-user":
        variables["SESSION_RECIPE"] = replace(
            library.recipe("SESSION_RECIPE"), {"{ client }": "{ client, prefix: 'shop:' }"}
        )
    port = launcher.start_server(library, installation.add_app(name, "--prefix", PREFIXES[name])[0], **variables).port
    browser, bystander = Browser(), Browser()
    browser.sign_in(port, USER)
    bystander.sign_in(port, "18")
    stolen = browser.copy()
    with browser.slow_request(port):
        revoke(installation, name)
    expect(browser.session(port).user, None, "the user after the late save")
    browser.sign_in(port, USER)
    users = [each.session(port).user for each in (browser, stolen, bystander)]
    expect(users, [USER, None, "18"], "the users of the browser, of its old cookie and of a bystander")
    installation.accounts.check(installation.nodes[0])


def check_differences(binary: Path, launcher: Launcher, results: Results) -> None:
    installation = Installation(binary, launcher.folder, launcher.at_end, [USER, "18"])
    with results.checking("php: without session_regenerate_id()"):
        check_php_that_keeps_the_id(installation, launcher)
    with results.checking("django: cached_db after cache.clear()"):
        check_django_with_cached_db(installation, launcher)
    for name in PREFIXES:
        with results.checking(f"{name}: with a prefix instead of a namespace"):
            check_app_with_prefix(installation, launcher, name)


def run_revocation(binary: Path, installed: Path) -> bool:
    """Returns whether it has passed."""
    return run_checks(check_differences, binary, installed)
