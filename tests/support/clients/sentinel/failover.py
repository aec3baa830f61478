"""Runs three nodes and the writers beside this file through failures of nodes. tests/sentinel starts it.

A writer gets a key prefix, the password of its app and the Sentinel ports. It sets the keys PREFIX0, PREFIX1 and so on,
and prints the number of each write that was acknowledged. It never handles a failover itself.
"""
import os, signal, socket, subprocess, sys, tempfile, threading, time
from contextlib import ExitStack
from pathlib import Path

import redis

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


def wait_until(what, is_met):
    deadline = time.monotonic() + WAIT_SECS
    while not is_met():
        if time.monotonic() > deadline:
            sys.exit(f"timed out waiting until {what}")
        time.sleep(0.05)


def free_ports(count):
    with ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [each.getsockname()[1] for each in sockets]


class Node:
    def __init__(self, program, directory, ports):
        web, cluster, self.redis_port, self.sentinel_port = ports
        self.program = program
        self.process = None
        self.log = directory.with_suffix(".log")
        self.environment = {
            "SOJOURN_DATA": str(directory),
            "SOJOURN_WEB_LISTEN": f"127.0.0.1:{web}",
            "SOJOURN_CLUSTER_LISTEN": f"127.0.0.1:{cluster}",
            "SOJOURN_METRICS_LISTEN": "",
            "SOJOURN_REDIS_LISTEN": f"127.0.0.1:{self.redis_port}",
            "SOJOURN_REDIS_SENTINEL_LISTEN": f"127.0.0.1:{self.sentinel_port}",
        }

    def command(self, *words):
        return subprocess.run([self.program, *words], env=self.environment, capture_output=True, text=True)

    def start(self, *flags):
        with open(self.log, "a") as log:
            command = [self.program, "serve", *flags]
            self.process = subprocess.Popen(command, env=self.environment, stdout=log, stderr=log)
        wait_until("a node is ready", lambda: self.command("healthcheck").returncode == 0)

    def stop(self, how):
        if self.process:
            self.process.send_signal(how)
            self.process.wait()

    def has_three_voters(self):
        listed = self.command("cluster", "status", "--json").stdout
        return listed.count('"voter"') == 2 and listed.count('"leader"') == 1


class Writer:
    def __init__(self, name, command, password, nodes):
        self.name = name
        self.prefix = f"shop:{name}:"
        # the number and the time of each acknowledged write
        self.writes = []
        ports = [str(node.sentinel_port) for node in nodes]
        self.process = subprocess.Popen([*command, self.prefix, password, *ports], stdout=subprocess.PIPE)
        threading.Thread(target=self.record, daemon=True).start()

    def record(self):
        for line in self.process.stdout:
            self.writes.append((int(line), time.monotonic()))

    def wait_for_writes(self, count):
        wait_until(f"{self.name} writes", lambda: len(self.writes) >= count or self.process.poll() is not None)
        if self.process.poll() is not None:
            sys.exit(f"{self.name} has ended")

    def longest_pause(self, start, end):
        times = [at for _, at in self.writes]
        return max(later - earlier for earlier, later in zip(times, times[1:]) if start < later <= end)


def let_all_write(writers):
    for writer, count in [(writer, len(writer.writes)) for writer in writers]:
        writer.wait_for_writes(count + WRITES_PER_STEP)


def find_leader(nodes):
    sentinel = redis.Sentinel([("127.0.0.1", node.sentinel_port) for node in nodes])
    _, port = sentinel.discover_master("sojourn")
    return next(node for node in nodes if node.redis_port == port)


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
        # so that no node finds a settings file
        os.chdir(directory)
        ports = free_ports(12)
        nodes = [Node(program, directory / f"node-{n}", ports[4 * n : 4 * n + 4]) for n in range(3)]
        for node in nodes:
            stack.callback(node.stop, signal.SIGKILL)
        nodes[0].start()
        for node in nodes[1:]:
            node.start("--join", nodes[0].command("cluster", "token").stdout.split()[-1])
        wait_until("all nodes vote", nodes[0].has_three_voters)
        password = nodes[0].command("app", "add", "shop", "--prefix", "shop:").stdout.strip()
        writers = []
        for name, command in WRITERS.items():
            writers.append(Writer(name, command, password, nodes))
            stack.callback(writers[-1].process.kill)
        let_all_write(writers)
        phases = disturb(nodes, writers)
        store = redis.Redis("127.0.0.1", nodes[0].redis_port, username="shop", password=password)
        if report(writers, phases, store):
            sys.exit("acknowledged writes were lost")


if __name__ == "__main__":
    main(sys.argv[1])
