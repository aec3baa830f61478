"""The cached pages. Each request offers a new version, which the app caches if it has none."""

from dataclasses import dataclass

from apps.browser import Failed

from story.model.site import Site, Symptom, new_number


def open_page(site: Site, page: str, version: int, size: int = 20) -> int:
    text = site.get(f"/page?id={page}&version={version}&size={size}")
    if not text.isdigit():
        raise Failed(f"/page shows {text[:200]!r}")
    return int(text)


@dataclass
class Page:
    # a user's ID, so that a revocation could take the page for a session
    id: str
    cached: int | None = None
    # all earlier versions are invalid
    oldest_valid: int = 0

    def open(self, site: Site) -> None:
        version = open_page(site, self.id, new_number())
        if version < self.oldest_valid:
            site.report(Symptom.STALE_PAGE, f"page {self.id} has version {version}, from before {self.oldest_valid}")
        elif self.cached:
            site.expect(Symptom.LOST_PAGE, version, self.cached, f"the version of page {self.id}")
        self.cached = version

    def forget(self) -> None:
        self.cached = None
        self.oldest_valid = new_number()


class Pages:
    def __init__(self, ids: list[str]) -> None:
        self._pages = [Page(each) for each in ids]

    def check(self, site: Site) -> None:
        for page in self._pages:
            page.open(site)

    def open(self, site: Site) -> None:
        site.random.choice(self._pages).open(site)

    def invalidate(self, site: Site) -> None:
        page = site.random.choice([page for page in self._pages if page.cached] or self._pages)
        site.get(f"/invalidate?id={page.id}")
        page.forget()

    def forget_all(self) -> None:
        for page in self._pages:
            page.forget()
