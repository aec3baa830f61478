"""Which events happen, and in which order."""

from collections.abc import Callable
from random import Random

from story.events import backups, bulk, caches, faults, moves, operations, revocations
from story.world import World

Event = Callable[[World], None]

# Each chapter begins with its first event. The seed shuffles the others.
CHAPTERS: list[list[Event]] = [
    [moves.open_on_redis],
    [moves.move_in, revocations.revoke_users],
    [operations.add_connector, operations.restart_nodes, faults.crash_briefly, faults.crash_for_long],
    [
        operations.grow,
        operations.restart_nodes,
        faults.crash,
        faults.hang,
        faults.cut_cluster_port,
        faults.silence_other_machine,
        faults.cut_off_apps,
    ],
    [operations.move_node_away, operations.restart_nodes, faults.crash, faults.silence_other_machine],
    [backups.restore],
    [moves.move_out],
    [moves.move_in, revocations.revoke_users],
]

# The seed puts each of these into one of these chapters.
WITH_CONNECTOR = [2, 3, 4]
WITH_THREE_NODES = [3, 4]
FREE_EVENTS: dict[Event, list[int]] = {
    # early, so that most events meet today's code
    operations.upgrade: [2, 2, 3],
    operations.rotate_passwords: WITH_CONNECTOR,
    operations.rotate_secret: WITH_CONNECTOR,
    revocations.revoke_all: WITH_CONNECTOR,
    backups.back_up: WITH_CONNECTOR,
    operations.transfer_leadership: WITH_THREE_NODES,
    operations.rebuild_machine: WITH_THREE_NODES,
    bulk.invalidate_in_bulk: WITH_THREE_NODES,
    caches.fill_caches: WITH_THREE_NODES,
}

SHORT: list[Event] = [
    moves.open_on_redis,
    moves.move_in,
    operations.add_connector,
    operations.grow,
    backups.back_up,
    operations.restart_nodes,
    revocations.revoke_users,
    faults.crash,
    bulk.invalidate_in_bulk,
    caches.fill_caches,
    faults.hang,
    backups.restore,
    moves.move_out,
]

# The story without Sojourn's own steps, which checks the model.
ON_REDIS: list[Event] = [
    moves.open_on_redis,
    backups.back_up,
    operations.deploy,
    bulk.invalidate_in_bulk,
    caches.fill_caches,
    backups.restore,
]


def plan_long_story(random: Random) -> list[Event]:
    chapters = [list(chapter) for chapter in CHAPTERS]
    for event, choices in FREE_EVENTS.items():
        chapters[random.choice(choices)].append(event)
    events = [event for first, *others in chapters for event in [first, *random.sample(others, len(others))]]
    # it finds sessions that the last release has stored
    events.insert(events.index(operations.upgrade) + 1, revocations.revoke_users)
    # the last release refuses it
    if events.index(bulk.invalidate_in_bulk) < events.index(operations.upgrade):
        events.remove(bulk.invalidate_in_bulk)
        events.insert(events.index(operations.upgrade) + 2, bulk.invalidate_in_bulk)
    return events


def name_of(event: Event) -> str:
    return event.__name__.replace("_", " ")
