"""Sends commands to a Redis port."""

import socket
from collections.abc import Generator
from contextlib import closing
from io import BufferedIOBase
from urllib.parse import urlsplit

from nodes import TIMEOUT_SECS

Reply = str | int | list["Reply"] | None


class ErrorReply(Exception):
    pass


def call(url: str, *words: str, encoding: str = "utf-8") -> Reply:
    with closing(listen(url, *words, encoding=encoding)) as replies:
        return next(replies)


def listen(url: str, *words: str, encoding: str = "utf-8") -> Generator[Reply, None, None]:
    """The reply to a command, and then the messages that follow it."""
    server = urlsplit(url)
    connection = socket.create_connection((server.hostname, server.port or 6379), TIMEOUT_SECS)
    with connection, connection.makefile("rb") as replies:
        if server.username and server.password:
            connection.sendall(encode("AUTH", server.username, server.password))
            read_reply(replies, encoding)
        connection.sendall(encode(*words))
        while True:
            yield read_reply(replies, encoding)


def encode(*words: str) -> bytes:
    arguments = "".join(f"${len(word.encode())}\r\n{word}\r\n" for word in words)
    return f"*{len(words)}\r\n{arguments}".encode()


def read_reply(replies: BufferedIOBase, encoding: str = "utf-8") -> Reply:
    line = replies.readline().decode().removesuffix("\r\n")
    kind, rest = line[:1], line[1:]
    match kind:
        case "+":
            return rest
        case ":":
            return int(rest)
        case "$" if rest == "-1":
            return None
        case "$":
            return replies.read(int(rest) + 2)[:-2].decode(encoding)
        case "*":
            return [read_reply(replies, encoding) for _ in range(int(rest))]
        case "-":
            raise ErrorReply(rest)
        case _:
            raise ConnectionError(f"this is no reply of Redis: {line!r}")
