"""A lock and a rate limit. Both last longer than the story, so they must outlast its events."""

from dataclasses import dataclass, field

from story.model.site import Site, Symptom, new_number

REQUESTS_PER_CLIENT = 3


@dataclass
class Lock:
    name: int = field(default_factory=new_number)
    holder: int | None = None

    def pass_on(self, site: Site) -> None:
        """A new owner is refused until the holder releases the lock, and then keeps it."""
        owner = new_number()
        if self.holder:
            self._try(site, owner, "no")
            site.get(f"/unlock?name={self.name}&owner={self.holder}")
        self._try(site, owner, "yes")
        self.holder = owner

    def _try(self, site: Site, owner: int, expected: str) -> None:
        answer = site.get(f"/lock?name={self.name}&owner={owner}")
        site.expect(Symptom.WRONG_LOCK, answer, expected, f"the answer to owner {owner} after {self.holder}")


@dataclass
class RateLimit:
    client: int = field(default_factory=new_number)
    requests: int = 0

    def send(self, site: Site) -> None:
        answer = site.get(f"/limited?client=c{self.client}")
        self.requests += 1
        is_within = self.requests <= REQUESTS_PER_CLIENT
        site.expect(Symptom.WRONG_LIMIT, answer, "yes" if is_within else "no", f"the answer to request {self.requests}")
        if not is_within:
            self.client, self.requests = new_number(), 0
