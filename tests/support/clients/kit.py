"""Kit: the address of the server under test, from the arguments HOST PORT [PORT2 | -] [USER PASSWORD]."""

import sys

import redis


class Endpoint:
    def __init__(self, args):
        self.host = args[0]
        second = args[2] if len(args) > 2 else "-"
        self.ports = [int(args[1]), int(args[1] if second == "-" else second)]
        self.user, self.password = (args[3], args[4]) if len(args) > 4 else (None, None)

    def url(self, at, db=None):
        credentials = f"{self.user}:{self.password}@" if self.password else ""
        return f"redis://{credentials}{self.host}:{self.ports[at]}" + ("" if db is None else f"/{db}")

    def client(self, at, **more):
        """A client of redis-py, as apps create it."""
        return redis.Redis(host=self.host, port=self.ports[at], username=self.user, password=self.password, **more)

    def aio(self, at):
        return redis.asyncio.Redis(
            host=self.host, port=self.ports[at], username=self.user, password=self.password
        )


def endpoint(own=0):
    """The first `own` arguments, followed by the endpoint."""
    args = sys.argv[1:]
    return [*args[:own], Endpoint(args[own:])]
