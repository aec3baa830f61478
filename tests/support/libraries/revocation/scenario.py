"""Checks the same promises for new sessions, for imported ones, and for those from before an upgrade."""

import os
from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from pathlib import Path

from nodes import wait_until

from revocation.browser import Browser, Failed
from revocation.differences import (
    check_django_with_cached_db,
    check_php_that_keeps_the_id,
)
from revocation.exceptions import EXCEPTIONS
from revocation.installation import Installation
from revocation.instances import Framework, Launcher
from revocation.parts import Part, Results, run_parts
from revocation.promises import USERS, check_revocations
from revocation.setups import SETUPS, Setup
from revocation.shop import Shop

OLD_BINARY = "TEST_OLD_BINARY"
FRAMEWORKS = [Framework(name) for name in os.environ.get("TEST_FRAMEWORKS", "").split()] or list(Framework)
CHOSEN_SETUPS = [setup for setup in SETUPS if setup.framework in FRAMEWORKS]
# before the upgrade, these get a prefix instead of a namespace
WITH_PREFIX = (Framework.EXPRESS, Framework.DJANGO, Framework.FLASK, Framework.PHP)


def start_shop(installation: Installation, launcher: Launcher, setup: Setup, has_prefix: bool = False) -> Shop:
    prefix = f"{setup.name}:" if has_prefix else ""
    urls = installation.add_app(setup.name, *(["--prefix", prefix] if has_prefix else []))
    # so that some apps write at the leader, and others revoke there
    third = SETUPS.index(setup) % len(urls)
    ports = [launcher.start(setup.framework, url, KEY_PREFIX=prefix, **setup.variables) for url in urls if url != urls[third]]
    return Shop(setup, ports, installation.nodes[third], urls[third])


def start_installation(binary: Path, launcher: Launcher) -> Installation:
    installation = Installation(binary, launcher.folder, launcher.at_end)
    installation.sign_in_users(USERS)
    return installation


def check_new_sessions(binary: Path, launcher: Launcher, results: Results) -> None:
    installation = start_installation(binary, launcher)
    shops = [start_shop(installation, launcher, setup) for setup in CHOSEN_SETUPS]
    for shop in shops:
        shop.add_users(USERS)
    check_revocations(installation, shops, results)
    if Framework.PHP in FRAMEWORKS:
        with results.checking("php: without session_regenerate_id()"):
            check_php_that_keeps_the_id(installation, launcher)
    if Framework.DJANGO in FRAMEWORKS:
        with results.checking("django: cached_db"):
            check_django_with_cached_db(installation, launcher)


def check_imported_sessions(binary: Path, launcher: Launcher, results: Results) -> None:
    installation = start_installation(binary, launcher)
    shops = [start_shop(installation, launcher, setup) for setup in CHOSEN_SETUPS]
    for shop in shops:
        with ExitStack() as after_import:
            before = replace(launcher, at_end=after_import)
            source = before.start_redis()
            port = before.start(shop.setup.framework, source, **shop.setup.variables)
            on_redis = replace(shop, ports=[port], browsers={})
            on_redis.add_users(USERS)
            shop.node.run("import", source, "--app", shop.name)
        shop.browsers = on_redis.browsers
    check_revocations(installation, shops, results)


def check_upgraded_sessions(binary: Path, launcher: Launcher, results: Results) -> None:
    installation = start_installation(Path(os.environ[OLD_BINARY]), launcher)
    shops = [start_shop(installation, launcher, setup, setup.framework in WITH_PREFIX) for setup in CHOSEN_SETUPS]
    for shop in shops:
        shop.add_users(USERS)
    installation.upgrade(binary)
    for shop in shops:
        for port in shop.ports:
            wait_until(f"{shop.name} has reconnected", partial(can_sign_in, port))
    check_revocations(installation, shops, results)


def can_sign_in(port: int) -> bool:
    browser = Browser()
    try:
        browser.sign_in(port, "1")
        return browser.user(port) == "1"
    except Failed:
        return False


def run_revocation(binary: Path, installed: Path) -> bool:
    """Returns whether it has passed."""
    for framework, reason in EXCEPTIONS.items():
        print(f"exception for {framework.value}: {reason}")
    parts: dict[str, Part] = {"new sessions": check_new_sessions, "imported sessions": check_imported_sessions}
    if os.environ.get(OLD_BINARY):
        parts["sessions from before an upgrade"] = check_upgraded_sessions
    else:
        print(f"skipped: sessions from before an upgrade need the binary of the last release in {OLD_BINARY}")
    return run_parts(parts, binary, installed)
