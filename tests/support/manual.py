"""Reads the recipes in the manual, so that the tests run what readers copy."""

import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FAILOVER = "docs/reference/redis-direct.md"


def code_block(page: str, marker: str) -> str:
    """The first code block in a page of the manual that contains `marker`."""
    text = (ROOT / page).read_text()
    for block in re.findall(r"^```[^\n]*\n(.*?)^```", text, re.DOTALL | re.MULTILINE):
        if marker in block:
            return str(block)
    sys.exit(f"no code block in {page} contains `{marker}`")


def replace(recipe: str, replacements: dict[str, str]) -> str:
    for documented, actual in replacements.items():
        if documented not in recipe:
            sys.exit(f"this recipe of the manual lacks `{documented}`:\n{recipe}")
        recipe = recipe.replace(documented, actual)
    return recipe


def node_redis_retries() -> str:
    return code_block(FAILOVER, "const retrying")


def with_retries(script: str) -> str:
    """Adds the manual's retries to an example, as its comment tells readers to."""
    client = re.findall(r"const client = createClient.*\n", script)[0]
    return replace(script, {client: f"{client}{node_redis_retries()}", "{ client,": "{ client: retrying,"})
