"""Gitea, oauth2-proxy and MediaWiki each move from a live Redis into a namespace, through different nodes.

Nobody may be signed out by the move, and nobody who has signed out may be signed in again.
"""

from checks import Checks, expect, expect_equal
from echo import Echo
from nodes import Node
from stage import Stage

from move.app import ALICE, BRUNO, CAROL, DAVID, ERIKA, App
from move.cluster import Cluster
from move.gitea_app import GiteaApp
from move.importer import Importer
from move.mediawiki_app import MediaWikiApp
from move.oauth2_proxy_app import OAuth2ProxyApp
from move.redis_tools import RedisTools
from move.visitors import Visitors


def check_moves(stage: Stage, checks: Checks) -> None:
    redis = RedisTools(stage)
    cluster = Cluster(stage)
    first, second, third = cluster.nodes
    gitea = GiteaApp(stage, first)
    proxy = OAuth2ProxyApp(stage, second, cluster.url)
    wiki = MediaWikiApp(stage, third)

    for app, node, follows in [(gitea, first, True), (proxy, second, False), (wiki, third, True)]:
        source_url = redis.start_server(f"redis-{app.name}")
        app.start(source_url)
        _check_move(checks, app, Importer(stage, node, source_url, app.name), follows)

    with checks.that("gitea: its queues use Redis, and one delivers a webhook"):
        expect_equal(gitea.queue_types(), {"redis"})
        gitea.deliver_webhook(Echo(stage))
    _check_isolation(checks, redis, [gitea, proxy, wiki])
    with checks.that("`sojourn status` reports no problem and no refused command"):
        _expect_no_refusals(first)


def _check_move(checks: Checks, app: App, importer: Importer, follows: bool) -> None:
    visitors = Visitors(app)
    visitors.sign_in(ALICE, BRUNO, CAROL)
    with importer.following() if follows else importer.twice():
        visitors.sign_out(BRUNO)
        visitors.sign_in(DAVID)
        app.stop()
    app.start(app.redis_url)

    with checks.that(f"{app.name}: users who signed in before or during the import stay signed in"):
        visitors.expect_signed_in(ALICE, CAROL, DAVID)

    with checks.that(f"{app.name}: a user who signed out during the import stays signed out"):
        visitors.expect_signed_out(BRUNO)

    with checks.that(f"{app.name}: a further import does not undo a sign-out on Sojourn"):
        visitors.sign_out(CAROL)
        importer.run()
        visitors.expect_signed_out(BRUNO, CAROL)
        visitors.expect_signed_in(ALICE, DAVID)

    with checks.that(f"{app.name}: a new user signs in"):
        visitors.sign_in(ERIKA)


def _check_isolation(checks: Checks, redis: RedisTools, apps: list[App]) -> None:
    keys = {app.name: redis.list_keys(app.redis_url) for app in apps}
    for app in apps:
        with checks.that(f"{app.name}: it finds its own keys, and none of another app"):
            own = keys[app.name]
            foreign = {key for other in apps if other is not app for key in keys[other.name]}
            expect(own and redis.count_existing(app.redis_url, own) > 0, "its namespace is empty")
            expect_equal(own & foreign, set())
            expect_equal(redis.count_existing(app.redis_url, foreign), 0)


def _expect_no_refusals(node: Node) -> None:
    # a problem makes the command fail; unknown commands are only a note
    status = node.execute("status")
    expect(status.returncode == 0 and "being refused" not in status.stdout, status.stdout + status.stderr)
