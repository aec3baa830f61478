"""Runs the checks of each program on a stage of its own. tests/programs starts this and describes the arguments."""

import signal
import sys
from pathlib import Path

import deployment_runner
import gitea
import oauth2_proxy
import rabbitmq
import traefik
from checks import Checks
from install import CannotInstall, Installer
from move import scenario
from stage import Stage

PROGRAMS = {
    "gitea": gitea.check_behind_nginx_and_by_openid,
    "oauth2-proxy": oauth2_proxy.check_as_app,
    "traefik": traefik.check_as_proxy,
    "rabbitmq": rabbitmq.check_behind_proxies,
    "redis-move": scenario.check_moves,
    **deployment_runner.programs("compose", "kubernetes", "scaling", "guides", "edge-site"),
}
# these run only if they are named
SLOW_PROGRAMS = deployment_runner.programs("rolling-idle", "rolling-busy", "cold-starts")


def main(binary, installed, examples, *names):
    known = {**PROGRAMS, **SLOW_PROGRAMS}
    for name in names:
        if name not in known:
            print(f"tests/programs: unknown program {name}; hint: choose from {', '.join(known)}", file=sys.stderr)
            return 2

    # an ordinary exit, so that the stage ends its programs
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _frame: sys.exit(128 + number))

    installer = Installer(Path(installed))
    checks = Checks()
    for name in names or PROGRAMS:
        with Stage(Path(binary), installer, Path(examples)) as stage:
            failed_before = checks.failed
            try:
                known[name](stage, checks)
            except CannotInstall as error:
                checks.fail(f"{name} is installed", error)
            except Exception as error:
                checks.fail(f"{name} starts", error)
            if checks.failed > failed_before:
                stage.print_logs()
    print(f"{checks.passed} passed, {checks.failed} failed")
    return 1 if checks.failed else 0


sys.exit(main(*sys.argv[1:]))
