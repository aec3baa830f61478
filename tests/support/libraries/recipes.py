"""Adapts the manual's recipes to a cluster and a route. Each function returns code that an app runs."""

import re

from manual import code_block, node_redis_retries, replace

from cluster import HOSTS, Route

NODE_REDIS_CLIENT = "createClient({ url: process.env.REDIS_URL })"


def _sentinel_block(cluster, marker):
    return replace(code_block("docs/integrate/redis-failover.md", marker), {**HOSTS, "26379": str(cluster.ports["sentinel"])})


def _sentinel_client(cluster, variable):
    """A JavaScript expression that creates only the client in this variable."""
    options, clients = _sentinel_block(cluster, "createSentinel").split("\n\n")
    if cluster.certificate:
        tls = "socket: { tls: true }"
        with_tls = {
            "sentinels: nodes": "sentinels: nodes, tls: {}, sentinelTLS: {}, enableTLSForSentinelMode: true",
            "Options: credentials": f"Options: {{ ...credentials, {tls} }}, sentinelClientOptions: {{ {tls} }}",
        }
        clients = replace(clients, with_tls)
    client = re.search(rf"const {variable} = (.*);", clients)[1]
    return f"(() => {{ {options} return {client}; }})()"


def _express(replacements):
    # with this option, a failed read deletes the session
    strict = {"resave: false,": "resave: false, unset: 'destroy',", "console.error": "() => {}"}
    return replace(code_block("docs/integrate/redis-sessions.md", "RedisStore"), {**strict, **replacements})


def ioredis_client(cluster, route):
    return _sentinel_client(cluster, "ioredis") if route == Route.SENTINEL else "new Redis(process.env.REDIS_URL)"


def express_with_ioredis(cluster, route):
    return _express(
        {
            "'connect-redis'": "'connect-redis8'",
            "{ createClient } = require('redis')": "Redis = require('ioredis')",
            NODE_REDIS_CLIENT: ioredis_client(cluster, route),
            "client.connect();": "",
            node_redis_retries(): "",
            "client: retrying": "client",
        }
    )


def express_with_node_redis(cluster, route):
    if route != Route.SENTINEL:
        return _express({})
    return _express(
        {"{ createClient }": "{ createSentinel }", NODE_REDIS_CLIENT: _sentinel_client(cluster, "nodeRedis")}
    )


def django(cluster, route):
    settings = code_block("docs/integrate/redis-sessions.md", "SESSION_ENGINE")
    if route != Route.SENTINEL:
        return settings
    settings += 'import redis\npassword = os.environ["REDIS_PASSWORD"]\n'
    settings += _sentinel_block(cluster, "redis.Sentinel(") + code_block("docs/integrate/redis-failover.md", "pool_class")
    if cluster.certificate:
        return replace(settings, {"kwargs={": 'kwargs={"ssl": True, ', "ManagedConnection": "ManagedSSLConnection"})
    return settings


def celery(_cluster, _route):
    return code_block("docs/integrate/redis-queues.md", "Celery(")


def laravel_queue(_cluster, _route):
    return f"return [{code_block('docs/integrate/redis-queues.md', 'retry_after')}];"
