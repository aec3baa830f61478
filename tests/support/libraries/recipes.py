"""Adapts the manual's recipes to a cluster and a route. Each function returns code that an app runs."""

import re

from manual import FAILOVER, code_block, node_redis_retries, replace

from cluster import Route

NODE_REDIS_CLIENT = "createClient({ url: process.env.REDIS_URL })"


def _sentinel_block(cluster, marker):
    return replace(code_block(FAILOVER, marker), {**cluster.hosts, "26379": str(cluster.ports["sentinel"])})


def _sentinel_client(cluster, variable):
    """A JavaScript expression that creates only the client in this variable."""
    options, clients = _sentinel_block(cluster, "createSentinel").split("\n\n", 1)
    if cluster.certificate:
        with_tls = {
            "sentinels: nodes": "sentinels: nodes, tls: {}, sentinelTLS: {}, enableTLSForSentinelMode: true",
            "socket: {": "socket: { tls: true,",
            "Options: credentials": "Options: { ...credentials, socket: { tls: true } }",
        }
        clients = replace(clients, with_tls)
    return f"(() => {{ {options} return {_value_of(variable, clients)}; }})()"


def _value_of(variable: str, code: str) -> str:
    return re.findall(rf"const {variable} = ([^;]*);", code)[0]


def _express(replacements):
    # with this option, a failed read deletes the session
    strict = {"resave: false,": "resave: false, unset: 'destroy',", "console.error": "() => {}"}
    return replace(code_block("docs/integrate/redis-sessions.md", "RedisStore"), {**strict, **replacements})


def ioredis_client(cluster, route):
    if route == Route.SENTINEL:
        return _sentinel_client(cluster, "ioredis")
    if route == Route.DNS:
        return _value_of("client", code_block(FAILOVER, "new Redis(process.env.REDIS_URL"))
    return "new Redis(process.env.REDIS_URL)"


def express_with_ioredis(cluster, route):
    return _express(
        {
            "'connect-redis'": "'connect-redis8'",
            "{ createClient } from 'redis'": "Redis from 'ioredis'",
            NODE_REDIS_CLIENT: ioredis_client(cluster, route),
            "client.connect();": "",
        }
    )


def express_with_node_redis(cluster, route):
    replacements = {"app.use(": node_redis_retries() + "app.use(", "{ client }": "{ client: retrying }"}
    if route == Route.DNS:
        return _express(replacements) + code_block(FAILOVER, "client.ping()")
    if route == Route.SENTINEL:
        replacements["{ createClient }"] = "{ createSentinel }"
        replacements[NODE_REDIS_CLIENT] = _sentinel_client(cluster, "nodeRedis")
    return _express(replacements)


def django(cluster, route):
    settings = code_block("docs/integrate/redis-sessions.md", "SESSION_ENGINE") + code_block(FAILOVER, "Retry(")
    if route in (Route.DNS, Route.HAPROXY):
        return settings + code_block(FAILOVER, "update(socket_timeout")
    if route != Route.SENTINEL:
        return settings
    settings += _sentinel_block(cluster, "sentinel_manager")
    if cluster.certificate:
        with_tls = {"timeouts = {": 'timeouts = {"ssl": True, ', "ManagedConnection": "ManagedSSLConnection"}
        return replace(settings, with_tls)
    return settings


def sentinel_port(cluster, _route):
    return str(cluster.ports["sentinel"])


def celery(_cluster, _route):
    page = "docs/integrate/redis-queues.md"
    return code_block(page, "Celery(") + code_block(page, "RetryingQoS")


def laravel_queue(_cluster, _route):
    return f"return [{code_block('docs/integrate/redis-queues.md', 'retry_after')}];"
