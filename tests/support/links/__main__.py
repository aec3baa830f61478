"""The network of one test in tests/slow/distance. Answers each line of input with a line of JSON, until the input ends.

link NODE ROUND_TRIP_MS BITS_PER_SEC   makes a node distant; comes before `place`
place NODE PORT                        the node's addresses, and the command that runs it
app NODE                               starts an app beside a distant node; its URLs there and from the first node
rate NODE BITS_PER_SEC                 changes the rate of a link
cut [NODE…], restore [NODE…]           disconnects or connects these distant nodes, or all
carried [NODE…]                        the bytes on their links so far, in both directions
router NODE                            instead of `place`: builds a site behind NAT, with an app on port 8080
renumber NODE, forget NODE             its router gets a new public IP address, or forgets all connections

With TEST_LOSS_PERCENT, the links carry packets between network namespaces; otherwise they are relays.
"""

import asyncio
import json
import os
import resource
import sys
import tempfile
from pathlib import Path

from link import Links
from namespaces import Namespaces
from relays import Relays
from router import Router


def execute(line: str, links: Links, network: Namespaces | Relays, routers: dict[str, Router]) -> object:
    match line.split():
        case ["link", node, round_trip_ms, bits_per_sec]:
            links.add(int(node), int(round_trip_ms), int(bits_per_sec))
        case ["place", node, port]:
            return network.place(int(node), int(port))
        case ["app", node]:
            return network.place_app(int(node))
        case ["rate", node, bits_per_sec]:
            for wire in links.select([node]):
                wire.bits_per_sec = int(bits_per_sec)
        case ["cut", *nodes]:
            for wire in links.select(nodes):
                wire.connected.clear()
        case ["restore", *nodes]:
            for wire in links.select(nodes):
                wire.connected.set()
        case ["carried", *nodes]:
            return sum(wire.carried_bytes for wire in links.select(nodes))
        case ["router", node]:
            routers[node] = Router(*links.wires[int(node)])
            return routers[node].describe()
        case ["renumber", node]:
            routers[node].change_address()
        case ["forget", node]:
            routers[node].forget_connections()
        case unknown:
            raise ValueError(f"unknown command {unknown}")
    return None


async def main(folder: Path) -> None:
    # the relays of twenty sites need more than the usual soft limit
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    links = Links()
    routers: dict[str, Router] = {}
    loss = os.environ.get("TEST_LOSS_PERCENT")
    network = Namespaces(links, float(loss), os.environ["TEST_SEED"]) if loss else Relays(links, folder)
    while line := await asyncio.to_thread(sys.stdin.readline):
        print(json.dumps(execute(line, links, network, routers)), flush=True)


with tempfile.TemporaryDirectory() as temporary:
    asyncio.run(main(Path(temporary)))
