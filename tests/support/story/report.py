"""Prints what a story has covered, what it has allowed, and what it has found."""

from collections import Counter, defaultdict
from dataclasses import dataclass, field
from textwrap import fill

from story.model.routes import Route
from story.shop import Shop

LAST_STEPS = 5

# an event, and a route that users have taken during it or right after it
Pair = tuple[str, Route]


@dataclass
class Report:
    seed: int
    steps: list[str] = field(default_factory=list)
    # by app; redis-server cannot sign a user out everywhere, so some pairs are impossible
    possible: dict[str, set[Pair]] = field(default_factory=lambda: defaultdict(set))
    covered: dict[str, set[Pair]] = field(default_factory=lambda: defaultdict(set))
    # the first of each kind
    failures: dict[str, str] = field(default_factory=dict)

    def record(self, event: str, shop: Shop) -> None:
        """Takes over what the shop has seen during an event."""
        self.possible[shop.name] |= {(event, route) for route in [*shop.possible_routes(), *shop.taken]}
        self.covered[shop.name] |= {(event, route) for route in shop.taken}
        for symptom, details in dict(reversed(shop.site.findings)).items():
            self.fail(f"{shop.name}: {symptom.value}", details)
        shop.taken.clear()
        shop.site.findings.clear()

    def fail(self, kind: str, details: str) -> None:
        print(f"    FAILED {kind}: {details}")
        self.failures.setdefault(kind, f"{details}\n    last steps: {', '.join(self.steps[-LAST_STEPS:])}")

    def print_coverage(self, shops: list[Shop]) -> None:
        """Apps with the same pairs share a paragraph."""
        apps_by_text = defaultdict(list)
        for shop in shops:
            apps_by_text[describe_pairs(self.possible[shop.name], self.covered[shop.name])].append(shop.name)
        for text, names in apps_by_text.items():
            print(f"\n{', '.join(names)}\n{text}")

    def print_allowances(self, shops: list[Shop]) -> None:
        print("\nallowed by the manual:")
        for allowance, count in sum((shop.site.used_allowances for shop in shops), Counter()).items():
            print(f"{count:6} × {allowance.summary} ({allowance.page})")

    def print_result(self) -> None:
        print(f"\nseed {self.seed} has {'FAILED' if self.failures else 'passed'}")
        for kind, details in self.failures.items():
            print(f"  {kind}: {details}")


def describe_pairs(possible: set[Pair], covered: set[Pair]) -> str:
    events = sorted({event for event, _route in possible})
    routes = [route for route in Route if any((event, route) in possible for event in events)]
    lines = [
        f"{len(covered)} of {len(possible)} possible pairs of route and event",
        f"routes: {', '.join(route.value for route in routes)}",
        f"events: {', '.join(events)}",
    ]
    for event in events:
        if missing := [route.value for route in routes if (event, route) not in covered]:
            lines.append(f"not with {event}: {', '.join(missing)}")
    return "\n".join(fill(line, 120, initial_indent="  ", subsequent_indent="    ") for line in lines)
