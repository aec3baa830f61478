"""The operator signs users out: docs/integrate/app-sessions.md."""

import json
from collections.abc import Callable

from apps.resp import ErrorReply, call
from nodes import Node, Refused

from story.model.sessions import Sessions
from story.model.site import Symptom
from story.shop import Shop
from story.world import World


def revoke_users(world: World) -> None:
    """One user who is active, and one who has not been back since the last revocation."""

    def revoke(shop: Shop) -> None:
        node = shop.site.random.choice(world.cluster.nodes)
        for sessions in (shop.sleeper, shop.crowd.sessions):
            with shop.reporting_failure():
                sessions.sign_in_all(shop.site)
                revoke_user(world, shop, sessions, shop.site.random.choice(sessions.users), node)
        with shop.reporting_failure():
            shop.sign_in_sleeper()
            shop.sleeper.check(shop.site)

    world.each(revoke)


def revoke_user(world: World, shop: Shop, sessions: Sessions, user: str, node: Node) -> None:
    devices = sessions.signed_in(user)

    def by_command_line() -> None:
        node.run("session", "revoke", "--app", shop.name, "--user", user)

    def by_redis_command() -> None:
        shop.site.expect(Symptom.WRONG_COUNT, call(shop.url, "SOJOURN.REVOKE", user), len(devices), "SOJOURN.REVOKE")

    expect_sessions(shop, user, len(devices), node)
    send = shop.site.random.choice([by_command_line, by_redis_command])
    # the browsers must be signed out although SQL still has their sessions
    sessions.revoke(shop.site, devices, lambda: send_revocation(world, shop, send, user))
    expect_sessions(shop, user, 0, node)
    shop.delete_sessions_in_sql(user)


def send_revocation(world: World, shop: Shop, send: Callable[[], object], user: str = "") -> None:
    """It must fail for an app whose SQL database may have more sessions."""
    try:
        send()
    except (ErrorReply, Refused) as error:
        if not (shop.library.sql_file and "cached_db" in str(error)):
            raise
        return
    if world.cluster.binary != world.new_binary:
        # with the last release, only this signs the user out
        shop.delete_sessions_in_sql(user)
    elif shop.library.sql_file:
        shop.site.report(Symptom.WRONG_COUNT, "a revocation succeeds, although SQL may have more sessions")


def expect_sessions(shop: Shop, user: str, count: int, node: Node) -> None:
    keys = call(shop.url, "SOJOURN.SESSIONS", user)
    assert isinstance(keys, list)
    shop.site.expect(Symptom.WRONG_COUNT, len(keys), count, f"the keys of SOJOURN.SESSIONS {user}")
    rows = json.loads(node.run("session", "list", "--app", shop.name, "--user", user, "--json"))
    listed = [(row["app"], row["user"]) for row in rows]
    shop.site.expect(Symptom.WRONG_COUNT, listed, [(shop.name, user)] * count, "the rows of `session list`")


def revoke_all(world: World) -> None:
    """Caches, locks, limits and jobs stay."""

    def revoke(shop: Shop) -> None:
        node = shop.site.random.choice(world.cluster.nodes)
        send_revocation(world, shop, lambda: node.run("session", "revoke", "--app", shop.name, "--all"))
        expect_nobody_signed_in(shop)

    world.each(revoke)


def expect_nobody_signed_in(shop: Shop) -> None:
    with shop.reporting_failure():
        shop.delete_sessions_in_sql()
        for sessions in (shop.crowd.sessions, shop.sleeper):
            sessions.lose_all(shop.site)
            sessions.check(shop.site)
        shop.sign_in_sleeper()
