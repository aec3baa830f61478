"""Writes through redis-py's Sentinel client; see failover.py."""
import itertools, sys, time

import redis

prefix, password, *ports = sys.argv[1:]
sentinel = redis.Sentinel([("127.0.0.1", int(port)) for port in ports], socket_timeout=5)
store = sentinel.master_for("sojourn", username="shop", password=password)
for number in itertools.count():
    try:
        store.set(f"{prefix}{number}", number)
        print(number, flush=True)
    except redis.RedisError:
        pass
    time.sleep(0.02)
