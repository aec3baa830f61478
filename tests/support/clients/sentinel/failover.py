"""Runs three nodes and the writers beside this file through failures of nodes. tests/sentinel starts it.

A writer gets a key prefix, the password of its app and the Sentinel ports. It sets the keys PREFIX0, PREFIX1 and so on,
and prints the number of each write that was acknowledged. It never handles a failover itself.
"""

import signal
import subprocess
import sys
import tempfile
import threading
import time
from contextlib import ExitStack
from itertools import pairwise
from pathlib import Path

import redis
from nodes import free_ports, new_member, start_cluster, wait_until

HERE = Path(__file__).resolve().parent
WRITERS = {
    "redis-py": [sys.executable, HERE / "writer.py"],
    "ioredis": ["node", HERE / "writer.cjs", "ioredis5"],
    "node-redis": ["node", HERE / "writer.cjs", "redis6"],
    "Predis": ["php", HERE / "writer.php"],
    "redis-rb": ["ruby", HERE / "writer.rb"],
}
WAIT_SECS = 60
# so many acknowledged writes show that a client has recovered
WRITES_PER_STEP = 30


class Writer:
    def __init__(self, name, command, password, nodes):
        self.name = name
        self.prefix = f"shop:{name}:"
        # the number and the time of each acknowledged write
        self.writes = []
        ports = [str(node.port("REDIS_SENTINEL")) for node in nodes]
        self.process = subprocess.Popen([*command, self.prefix, password, *ports], stdout=subprocess.PIPE)
        threading.Thread(target=self.record, daemon=True).start()

    def record(self):
        for line in self.process.stdout:
            self.writes.append((int(line), time.monotonic()))

    def wait_for_writes(self, count):
        what = f"{self.name} writes"
        wait_until(what, lambda: len(self.writes) >= count or self.process.poll() is not None, WAIT_SECS)
        if self.process.poll() is not None:
            sys.exit(f"{self.name} has ended")

    def longest_pause(self, start, end):
        times = [at for _, at in self.writes]
        return max(later - earlier for earlier, later in pairwise(times) if start < later <= end)


def let_all_write(writers):
    for writer, count in [(writer, len(writer.writes)) for writer in writers]:
        writer.wait_for_writes(count + WRITES_PER_STEP)


def find_leader(nodes):
    sentinel = redis.Sentinel([("127.0.0.1", node.port("REDIS_SENTINEL")) for node in nodes])
    _, port = sentinel.discover_master("sojourn")
    return next(node for node in nodes if node.port("REDIS") == port)


def disturb(nodes, writers):
    """Returns when each phase began and ended."""
    began = time.monotonic()
    for _ in range(2):
        leader = find_leader(nodes)
        leader.stop(signal.SIGKILL)
        let_all_write(writers)
        leader.start()
        let_all_write(writers)
    killed = time.monotonic()
    leader = find_leader(nodes)
    for node in sorted(nodes, key=lambda node: node is not leader):
        node.stop(signal.SIGTERM)
        let_all_write(writers)
        node.start()
        let_all_write(writers)
    return [(began, killed), (killed, time.monotonic())]


def report(writers, phases, store):
    """Returns the number of lost writes."""
    print(f"{'client':12}{'written':>9}{'failed':>8}{'lost':>6}{'pause at kills':>16}{'at restarts':>13}")
    total = 0
    for writer in writers:
        numbers = [number for number, _ in writer.writes]
        values = store.mget([f"{writer.prefix}{number}" for number in numbers])
        lost = sum(value != str(number).encode() for number, value in zip(numbers, values))
        failed = numbers[-1] + 1 - len(numbers)
        kills, restarts = (writer.longest_pause(*phase) for phase in phases)
        print(f"{writer.name:12}{len(numbers):9}{failed:8}{lost:6}{kills:14.2f} s{restarts:11.2f} s")
        total += lost
    return total


def main(program):
    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        unused_ports = free_ports(12)
        nodes = []
        for number in range(3):
            ports = {name: unused_ports.pop() for name in ("web", "cluster", "redis", "sentinel")}
            nodes.append(new_member(program, directory / f"node-{number}", "127.0.0.1", ports, settings={}))
        start_cluster(nodes, stack)
        password = nodes[0].run("app", "add", "shop", "--prefix", "shop:")
        writers = []
        for name, command in WRITERS.items():
            writers.append(Writer(name, command, password, nodes))
            stack.callback(writers[-1].process.kill)
        let_all_write(writers)
        phases = disturb(nodes, writers)
        store = redis.Redis("127.0.0.1", nodes[0].port("REDIS"), username="shop", password=password)
        if report(writers, phases, store):
            sys.exit("acknowledged writes were lost")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
