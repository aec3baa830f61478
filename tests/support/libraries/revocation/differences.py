"""The settings with which a revocation works differently, as the manual warns."""

from revocation.browser import Browser, expect
from revocation.installation import Installation
from revocation.instances import Framework, Launcher

USER = "17"


def check_php_that_keeps_the_id(installation: Installation, launcher: Launcher) -> None:
    url = installation.add_app("lenient")[0]
    lenient = launcher.start(Framework.PHP, url, KEEP_ID="1")
    browser = Browser()
    browser.sign_in(lenient, USER)
    stolen = browser.copy()
    installation.nodes[1].run("session", "revoke", "--app", "lenient", "--user", USER)
    expect(browser.user(lenient), None, "the user at the next request")

    # the form is accepted, because its CSRF token was saved, but nobody is signed in under the revoked ID
    for user in (USER, "18"):
        browser.sign_in(lenient, user)
        expect(browser.user(lenient), None, f"the user after {user} has signed in with the revoked ID")
    browser.sign_in(launcher.start(Framework.PHP, url), USER)
    expect(browser.user(lenient), USER, "the user after a sign-in with session_regenerate_id()")
    expect(stolen.user(lenient), None, "the user of the old cookie")


def check_django_with_cached_db(installation: Installation, launcher: Launcher) -> None:
    port = launcher.start(Framework.DJANGO, installation.add_app("cached")[0], SESSION_BACKEND="cached_db")
    browser = Browser()
    browser.sign_in(port, USER)
    done = installation.nodes[1].execute("session", "revoke", "--app", "cached", "--user", USER)
    expect("django_session" in done.stderr, True, "`session revoke` names the table that still has the session")
    expect(browser.user(port), USER, "the user after Django has loaded the session from SQL")
