"""Writes through redis-py's Sentinel client; see failover.py."""
import itertools, sys, time

import redis

prefix, password, *ports = sys.argv[1:]
nodes = [("127.0.0.1", int(port)) for port in ports]
sentinel = redis.Sentinel(nodes, socket_timeout=5, sentinel_kwargs={"socket_timeout": 1, "retry": None})
store = sentinel.master_for("sojourn", username="shop", password=password)
for number in itertools.count():
    try:
        store.set(f"{prefix}{number}", number)
        print(number, flush=True)
    except redis.RedisError:
        pass
    time.sleep(0.02)
