"""Who is signed in, and what is in each cart."""

import json
import time
from collections import deque
from collections.abc import Callable
from contextlib import nullcontext
from dataclasses import dataclass, field, replace

from apps.browser import Browser, Failed, Session

from story.allowances import KEPT_ID, LASTING_BAR, VISITORS_AFTER_ALL
from story.model.site import Site, Symptom

BROWSERS_PER_USER = 2
NOTE_LENGTH = 2200
STOLEN_COOKIES = 2


@dataclass
class Device:
    """A browser of one user."""

    owner: str
    browser: Browser = field(default_factory=Browser)
    expected: Session = field(default_factory=Session)
    was_revoked: bool = False
    # its sign-out may have saved a visitor under the revoked ID, and then only a dropped sign-in frees it of that ID
    needs_two_tries: bool = False

    def check(self, site: Site, when: str, may_be_empty: bool = False) -> None:
        """Some frameworks empty the session when its user changes, and others keep it."""
        expected, seen = self.expected, self.browser.session(site.port())
        self.expected = seen
        what = f"the session of user {self.owner} {when}"
        if seen.user != expected.user:
            site.expect(Symptom.STILL_SIGNED_IN if seen.user else Symptom.SIGNED_OUT, seen, expected, what)
        elif not (may_be_empty and seen == Session(seen.user)):
            site.expect(Symptom.WRONG_CART, seen, expected, what)

    def sign_in(self, site: Site) -> None:
        keeps_revoked_id = self.was_revoked and site.library.keeps_revoked_id
        tries = 2 if self.needs_two_tries or keeps_revoked_id else 1
        if not any(self._try_sign_in(site) for _ in range(tries)):
            if keeps_revoked_id:
                site.used_allowances[KEPT_ID] += 1
                site.locked_out_at = time.monotonic()
                site.has_new_lockout = not site.allowance_for(Symptom.LOCKED_OUT)
            else:
                site.report(Symptom.LOCKED_OUT, f"the sign-in of user {self.owner} has no effect")
            self.browser.cookies.clear()
            if not self._try_sign_in(site):
                raise Failed(f"user {self.owner} cannot sign in with a new browser")
        self.was_revoked = self.needs_two_tries = False

    def _try_sign_in(self, site: Site) -> bool:
        self.browser.send_form(site.port(), site.get("/sign-in", self.browser), self.owner)
        kept, self.expected = replace(self.expected, user=self.owner), self.browser.session(site.port())
        if self.expected.user and self.expected != Session(self.owner):
            site.expect(Symptom.WRONG_CART, self.expected, kept, "the session after a sign-in")
        return self.expected.user is not None

    def sign_out(self, site: Site, path: str = "/sign-out") -> None:
        site.get(path, self.browser)
        self.expected = replace(self.expected, user=None)
        self.check(site, f"after {path}", may_be_empty=True)

    def enlarge(self, site: Site) -> None:
        site.get("/large", self.browser)
        self.expected = replace(self.expected, note_length=NOTE_LENGTH)


class Sessions:
    def __init__(self, users: list[str]) -> None:
        self.users = users
        self.devices = [Device(user) for user in users for _ in range(BROWSERS_PER_USER)]
        # an app may replace the cookie of a revoked session, but a thief would keep it
        self.stolen: deque[Browser] = deque(maxlen=STOLEN_COOKIES)

    def check(self, site: Site) -> None:
        for device in self.devices:
            device.check(site, "after this event")
        self._check_stolen(site, "after this event")

    def sign_in(self, site: Site) -> None:
        self._choose(site, is_signed_in=False).sign_in(site)

    def sign_out(self, site: Site) -> None:
        self._choose(site, is_signed_in=True).sign_out(site)

    def add_to_cart(self, site: Site) -> None:
        device = self._choose_with_session(site)
        cart = site.get("/cart", device.browser)
        site.expect(Symptom.WRONG_CART, cart, str(device.expected.cart + 1), f"the cart of user {device.owner}")
        device.expected = replace(device.expected, cart=int(cart) if cart.isdigit() else 0)

    def enlarge(self, site: Site) -> None:
        self._choose_with_session(site).enlarge(site)

    def fail_form(self, site: Site) -> None:
        """Form input never decides whose session it is."""
        device = self._choose_with_session(site)
        device.browser.fail_form(site.port(), site.random.choice([user for user in self.users if user != device.owner]))

    def sign_out_everywhere(self, site: Site) -> None:
        device = self._choose(site, is_signed_in=True)
        cookies = device.browser.copy()
        self.revoke(
            site, self.signed_in(device.owner, but=device), lambda: device.sign_out(site, "/sign-out?everywhere=1")
        )
        device.was_revoked = device.needs_two_tries = True
        self._steal(site, cookies)

    def sign_out_others(self, site: Site) -> None:
        device = self._choose(site, is_signed_in=True)
        others = self.signed_in(device.owner, but=device)

        def send() -> None:
            answer = json.loads(device.browser.visit(site.port(), "/sign-out-others", "POST"))
            site.expect(Symptom.WRONG_COUNT, answer, {"revoked": len(others)}, "/sign-out-others")

        self.revoke(site, others, send)

    def signed_in(self, user: str, but: Device | None = None) -> list[Device]:
        return [device for device in self.devices if device.expected.user == user and device is not but]

    def sign_in_all(self, site: Site) -> None:
        for device in self.devices:
            if not device.expected.user:
                device.sign_in(site)

    def revoke(self, site: Site, devices: list[Device], send: Callable[[], object]) -> None:
        """`send` revokes the sessions of these devices, while a request of the last one is still running."""
        cookies = [device.browser.copy() for device in devices]
        with devices[-1].browser.slow_request(site.port()) if devices else nullcontext():
            send()
            if devices and site.random.random() < 0.5:
                # PHP and Laravel now save a visitor under the revoked ID, which must not let the late save through
                site.get("/sign-in", cookies[-1].copy())
        for device, copy in zip(devices, cookies):
            device.expected = Session()
            device.was_revoked = True
            device.check(site, "after its revocation")
            if not device.expected.user:
                self._steal(site, copy)

    def lose_all(self, site: Site) -> None:
        """After `--all`, or a restore without sessions."""
        for device in self.devices:
            if not device.expected.user:
                site.used_allowances[VISITORS_AFTER_ALL] += 1
                device.browser.cookies.clear()
            device.expected = Session()
            device.was_revoked = True

    def forget_revoked_ids(self, site: Site) -> None:
        """Redis would let users sign in under them."""
        self.stolen.clear()
        for device in self.devices:
            if device.was_revoked:
                site.used_allowances[LASTING_BAR] += 1
                device.browser, device.expected, device.was_revoked = Browser(), Session(), False

    def _steal(self, site: Site, cookies: Browser) -> None:
        if not site.library.keeps_revoked_id:
            self.stolen.append(cookies)

    def _check_stolen(self, site: Site, when: str) -> None:
        for cookies in list(self.stolen):
            if user := cookies.copy().session(site.port()).user:
                site.report(Symptom.STILL_SIGNED_IN, f"the revoked cookie of user {user} works {when}")
                self.stolen.remove(cookies)

    def _choose(self, site: Site, is_signed_in: bool) -> Device:
        """If no device is in that state, brings one there."""
        if fitting := [device for device in self.devices if bool(device.expected.user) == is_signed_in]:
            return site.random.choice(fitting)
        device = site.random.choice(self.devices)
        if is_signed_in:
            device.sign_in(site)
        else:
            device.sign_out(site)
        return device

    def _choose_with_session(self, site: Site) -> Device:
        """Most visitors sign in first."""
        device = site.random.choice(self.devices)
        stays_visitor = site.library.stores_visitors and site.random.random() < 0.3
        if not (device.expected.user or stays_visitor):
            device.sign_in(site)
        return device
