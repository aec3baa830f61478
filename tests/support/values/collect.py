"""Runs the writers beside this file against a redis-server, and saves their values in the file that it is given.

A writer gets the server's URL. After each write it prints a line of JSON with `library`, `what`, `key`, `is_session`
and `user`, and waits for a line of input. The value is read meanwhile, so a lock is still held. Only sessions have a
user: other values contain the ID 17 too, but belong to nobody.
"""

import base64
import json
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from nodes import free_ports, is_listening, wait_until
from redis import Redis

HERE = Path(__file__).resolve().parent
WRITERS = [
    ["node", "--import", str(HERE.parent / "node_path.mjs"), str(HERE / "node_values.mjs")],
    [sys.executable, "-B", str(HERE / "django_values.py")],
    [sys.executable, "-B", str(HERE / "flask_values.py")],
    ["php", str(HERE / "php_values.php")],
    [sys.executable, "-B", str(HERE / "other_values.py")],
]


def start_redis(at_end: ExitStack) -> str:
    """Returns its URL."""
    [port] = free_ports(1)
    folder = at_end.enter_context(tempfile.TemporaryDirectory(prefix="sojourn-values-"))
    command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", ""]
    server = at_end.enter_context(subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL))
    at_end.callback(server.kill)
    wait_until("redis-server listens", lambda: is_listening(port))
    return f"redis://127.0.0.1:{port}"


def collect(command: list[str], url: str) -> list[dict[str, Any]]:
    redis = Redis.from_url(url)
    rows = []
    with subprocess.Popen([*command, url], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as writer:
        assert writer.stdin and writer.stdout
        for line in writer.stdout:
            row = json.loads(line)
            value = redis.get(row["key"])
            if value is None:
                sys.exit(f"{row['library']} has not written {row['key']}")
            row["base64"] = base64.b64encode(value).decode()
            rows.append({name: row[name] for name in ("library", "what", "key", "base64", "is_session", "user")})
            print(file=writer.stdin, flush=True)
    if writer.returncode != 0:
        sys.exit(f"{command[-1]} has failed")
    return rows


def main(file: Path) -> None:
    with ExitStack() as at_end:
        url = start_redis(at_end)
        rows = [row for command in WRITERS for row in collect(command, url)]
    if len({row["key"] for row in rows}) != len(rows):
        sys.exit("two values have the same key")
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(json.dumps(rows, indent=2) + "\n")
    print(f"wrote {len(rows)} values to {file}")


main(Path(sys.argv[1]))
