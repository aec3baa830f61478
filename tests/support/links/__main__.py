"""The network of one test in tests/it/distance. Answers each line of input with a line of JSON, until the input ends.

link NODE ROUND_TRIP_MS BITS_PER_SEC   makes a node distant; comes before `place`
place NODE PORT                        the node's addresses, and the command that runs it
cut, restore                           disconnects or connects all distant nodes
carried                                the bytes on all links so far, in both directions

With TEST_LOSS_PERCENT, the links carry packets between network namespaces; otherwise they are relays.
"""

import asyncio
import json
import os
import sys
import tempfile
from pathlib import Path

from link import Links
from namespaces import Namespaces
from relays import Relays


def execute(line: str, links: Links, network: Namespaces | Relays) -> object:
    match line.split():
        case ["link", node, round_trip_ms, bits_per_sec]:
            links.add(int(node), int(round_trip_ms), int(bits_per_sec))
        case ["place", node, port]:
            return network.place(int(node), int(port))
        case ["cut"]:
            for wire in links.all_wires():
                wire.connected.clear()
        case ["restore"]:
            for wire in links.all_wires():
                wire.connected.set()
        case ["carried"]:
            return sum(wire.carried_bytes for wire in links.all_wires())
        case unknown:
            raise ValueError(f"unknown command {unknown}")
    return None


async def main(folder: Path) -> None:
    links = Links()
    loss = os.environ.get("TEST_LOSS_PERCENT")
    network = Namespaces(links, float(loss), os.environ["TEST_SEED"]) if loss else Relays(links, folder)
    while line := await asyncio.to_thread(sys.stdin.readline):
        print(json.dumps(execute(line, links, network)), flush=True)


with tempfile.TemporaryDirectory() as temporary:
    asyncio.run(main(Path(temporary)))
