"""Runs one of the writers beside this file, and reports for it: main.py CLIENT URL.

A writer gets a key prefix, the password of its app, the Sentinel port and the hosts. It sets the keys PREFIX0, PREFIX1
and so on, and prints the number of each write that was acknowledged. It never handles a failover itself.
"""

import os
import subprocess
import sys
import threading
from pathlib import Path
from urllib.parse import urlsplit

import redis
from libraries.rounds import report

NAME = "writes"
HERE = Path(__file__).resolve().parent
WRITERS: dict[str, list[str | Path]] = {
    "redis-py": [sys.executable, HERE / "writer.py"],
    # version 5; the scenario `restarts` has the current one
    "ioredis5": ["node", HERE / "writer.cjs", "bull/node_modules/ioredis"],
    "node-redis": ["node", HERE / "writer.cjs", "redis"],
    "predis": ["php", HERE / "writer.php"],
    "redis-rb": ["ruby", HERE / "writer.rb"],
}

client, password = sys.argv[1], urlsplit(sys.argv[2]).password or ""
prefix, port, hosts = f"shop:{client}:", os.environ["RECIPE"], os.environ["DNS_ADDRESSES"].split()
writer = subprocess.Popen([*WRITERS[client], prefix, password, port, *hosts], stdout=subprocess.PIPE)
written: list[int] = []


def record() -> None:
    assert writer.stdout
    for number in map(int, writer.stdout):
        for _ in range(written[-1] + 1 if written else 0, number):
            report("error", NAME, "a write has failed")
        written.append(number)
        report("ok", NAME)


recording = threading.Thread(target=record)
recording.start()
sys.stdin.read()
writer.kill()
recording.join()
store = redis.Sentinel([(host, int(port)) for host in hosts]).master_for("sojourn", username="shop", password=password)
for number, value in zip(written, store.mget(f"{prefix}{number}" for number in written)):
    if value != str(number).encode():
        report("lost", NAME, f"write {number}")
report("checked", NAME, len(written))
