"""Where the model allows less than "nobody notices anything". Each exception names the page that states it."""

import re

from manual import ROOT

from story.model.site import Allowance, Symptom


def _stated_in(page: str, summary: str, *symptoms: Symptom) -> Allowance:
    path, _, anchor = page.partition("#")
    headings = re.findall(r"^#+ (.*)", (ROOT / "docs" / path).read_text(), re.MULTILINE)
    anchors = [re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-") for heading in headings]
    assert not anchor or anchor in anchors, f"the manual has no section {page}"
    return Allowance(f"docs/{page}", summary, frozenset(symptoms))


OUTAGE = _stated_in(
    "integrate/redis-failover.md#what-apps-see-during-a-failover",
    "while no node serves, libraries give up",
    *Symptom,
)
TIMEOUT = _stated_in(
    "integrate/redis-failover.md#what-apps-see-during-a-failover",
    "a request has waited longer than its library does; --timed does not allow this",
    *Symptom,
)
OVERLOAD = _stated_in(
    "reference/redis.md#expensive-commands",
    "a write has waited for two seconds and got TRYAGAIN, as in a debug build; only --short allows this",
    *Symptom,
)
BOTH_SERVERS = _stated_in(
    "integrate/redis-import.md#without-a-pause",
    "while an app uses both servers, one side misses what the other writes",
    *set(Symptom) - {Symptom.LOST_JOB, Symptom.ENDED},
)
WARNED_BY_IMPORT = _stated_in(
    "integrate/redis-import.md#without-a-pause",
    "the import has warned that the app has used both servers",
    Symptom.STALE_PAGE,
    Symptom.LOST_JOB,
)
CACHE_LEFT_BEHIND = _stated_in(
    "integrate/redis-import.md#before-you-stop-the-app",
    "once the app has written here, the import leaves out its cache",
    Symptom.LOST_PAGE,
)
EVICTION = _stated_in(
    "integrate/redis-cache.md#what-is-evicted", "a full cache loses its oldest keys", Symptom.LOST_PAGE
)
RESTORED_JOB = _stated_in(
    "operate/backups.md#restore-a-backup",
    "a restore brings back the jobs that waited at the backup",
    Symptom.REPEATED_JOB,
)
DISCONNECTED_WORKER = _stated_in(
    "integrate/redis-queues.md#celery",
    "a move of the connector has disconnected a worker that subscribes, which can repeat a job",
    Symptom.REPEATED_JOB,
)
OLD_CONNECTOR = _stated_in(
    "reference/connector.md#subscribers",
    "a connector of the last release disconnects its subscribers at a move",
    Symptom.CLOSED_SUBSCRIBER,
)
KEPT_ID = _stated_in(
    "integrate/app-sessions.md#differences-between-frameworks",
    "a framework keeps a revoked ID, so its user deletes the cookie",
    Symptom.LOCKED_OUT,
)
LASTING_BAR = _stated_in(
    "reference/redis.md#sessions",
    "a bar outlasts a move to Redis and back, so a revoked browser deletes its cookie before",
    Symptom.SIGNED_OUT,
)
VISITORS_AFTER_ALL = _stated_in(
    "integrate/app-sessions.md#differences-between-frameworks",
    "after --all, a visitor may have to wait, and deletes the cookie instead",
    Symptom.LOCKED_OUT,
)
