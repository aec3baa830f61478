"""The ways to revoke a user's sessions, and what must hold after each of them."""

import json
from collections.abc import Callable
from dataclasses import dataclass

from apps.resp import call

from revocation.browser import Browser, expect
from revocation.installation import Installation
from revocation.parts import Results
from revocation.setups import SETUPS
from revocation.shop import BROWSERS_PER_USER, Shop


@dataclass
class Method:
    name: str
    # each method has a user of its own, so that it finds sessions from before an import or an upgrade
    user: str
    revoke: Callable[[Shop, str], None]
    setups: tuple[str, ...] = tuple(setup.name for setup in SETUPS)
    # it revokes the sessions of the first so many browsers
    revoked: int = BROWSERS_PER_USER
    # a browser must be signed in again after so many tries
    tries: int = 1


def revoke_by_redis_command(shop: Shop, user: str) -> None:
    count = call(shop.redis_url, "SOJOURN.REVOKE", user)
    expect(count, BROWSERS_PER_USER, f"{shop.name}: the reply to SOJOURN.REVOKE")


def revoke_by_command_line(shop: Shop, user: str) -> None:
    shop.node.run("session", "revoke", "--app", shop.name, "--user", user)


def sign_out_other_devices(shop: Shop, user: str) -> None:
    response = shop.browsers[user][-1].request(shop.ports[1], "POST", "/sign-out-others")
    expect(response.status, 200, f"{shop.name}: the status of /sign-out-others")
    expect(json.loads(response.text), {"revoked": BROWSERS_PER_USER - 1}, f"{shop.name}: /sign-out-others")


def sign_out_everywhere(shop: Shop, user: str) -> None:
    shop.browsers[user][-1].visit(shop.ports[1], "/sign-out?everywhere=1")
    shop.expect_user(shop.browsers[user][-1], None, "after signing out everywhere")


METHODS = [
    Method("session revoke", "17", revoke_by_command_line),
    Method("SOJOURN.REVOKE", "18", revoke_by_redis_command),
    Method("sign out my other devices", "19", sign_out_other_devices, ("express", "django"), BROWSERS_PER_USER - 1),
    # the sign-out may save a visitor under the revoked ID, and then only a dropped sign-in frees the browser of that ID
    Method("sign out everywhere", "21", sign_out_everywhere, tries=2),
]
# never revoked, but sends forms about the others
ADMIN = "20"
# every app has these users, and so has Sojourn
USERS = [*(method.user for method in METHODS), ADMIN]


def check_revocations(installation: Installation, shops: list[Shop], results: Results) -> None:
    # after a failure, it is unknown who is signed in to that app
    intact = []
    for shop in shops:
        with results.checking(shop.name):
            shop.wait_until_indexed()
            shop.expect_users_signed_in("before any revocation")
            _check_sign_out(shop)
            for method in METHODS:
                if shop.name in method.setups:
                    print(f"  {method.name}", flush=True)
                    _check_revocation(shop, method)
                    shop.expect_users_signed_in(f"after user {method.user} was revoked and signed in again")
            installation.expect_users_signed_in()
            intact.append(shop)
    with results.checking("no revocation has reached another app"):
        for shop in intact:
            shop.expect_users_signed_in("after the revocations in all apps")


def _check_sign_out(shop: Shop) -> None:
    print("  sign out", flush=True)
    browser = shop.browsers[ADMIN][-1]
    browser.visit(shop.ports[0], "/sign-out")
    shop.expect_user(browser, None, "after signing out")
    _sign_in_again(shop, browser, ADMIN, tries=1)
    shop.expect_users_signed_in("after one browser has signed out and in")


def _sign_in_again(shop: Shop, browser: Browser, user: str, tries: int) -> None:
    first_port, second_port = shop.ports
    for number in range(1, tries + 1):
        browser.send_form(second_port, browser.visit(first_port, "/sign-in"), user)
        if browser.copy().user(first_port):
            break
        print(f"    sign-in {number} is dropped", flush=True)
    shop.expect_user(browser, user, "after signing in again")


def _check_revocation(shop: Shop, method: Method) -> None:
    user = method.user
    first_port, second_port = shop.ports
    browsers = shop.browsers[user][: method.revoked]
    # an app may replace the cookie of a revoked session, but a thief would keep it
    stolen = [browser.copy() for browser in browsers]
    admin = shop.browsers[ADMIN][0]
    admin.fail_form(first_port, user)
    browsers[1].fail_form(first_port, ADMIN)
    shop.expect_sessions(user, BROWSERS_PER_USER, "before the revocation")

    with browsers[0].slow_request(first_port):
        method.revoke(shop, user)
        for browser in stolen:
            expect(browser.copy().user(second_port), None, f"{shop.name}: the user at the next request")
        # PHP and Laravel now save a visitor under the revoked ID, which must not let the late save through
        stolen[0].copy().visit(second_port, "/sign-in")
    for browser in stolen:
        shop.expect_user(browser, None, "after the late save")
    shop.expect_sessions(user, BROWSERS_PER_USER - method.revoked, "after the late save")
    shop.expect_user(admin, ADMIN, "of the session with a form about the revoked user")
    shop.expect_cached_record(user, "after the revocation")

    for browser in browsers:
        _sign_in_again(shop, browser, user, method.tries)
    for browser in stolen:
        shop.expect_user(browser, None, "of the old cookie after a new sign-in")
    shop.expect_sessions(user, BROWSERS_PER_USER, "after signing in again")
