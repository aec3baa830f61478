"""Writes through redis-py's Sentinel client; see main.py."""
import itertools, sys, time

import redis

prefix, password, port, *hosts = sys.argv[1:]
nodes = [(host, int(port)) for host in hosts]
sentinel = redis.Sentinel(nodes, socket_timeout=5, sentinel_kwargs={"socket_timeout": 1, "retry": None})
store = sentinel.master_for("sojourn", username="shop", password=password)
for number in itertools.count():
    try:
        store.set(f"{prefix}{number}", number)
        print(number, flush=True)
    except redis.RedisError:
        pass
    time.sleep(0.02)
