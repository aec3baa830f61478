"""Preloaded into an app, so that one name has the addresses of all nodes without a DNS server."""

import os
import socket
from typing import Any

system_resolver = socket.getaddrinfo


def resolve(host: Any, *arguments: Any, **options: Any) -> list[Any]:
    addresses = os.environ["DNS_ADDRESSES"].split() if host == os.environ["DNS_NAME"] else [host]
    return [record for address in addresses for record in system_resolver(address, *arguments, **options)]


socket.getaddrinfo = resolve
