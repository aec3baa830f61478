"""Prints and counts the results of checks."""

from contextlib import contextmanager


class Failure(Exception):
    """Something is not as it should be. The message says what was seen."""


class Checks:
    def __init__(self):
        self.passed = 0
        self.failed = 0

    @contextmanager
    def that(self, claim):
        """One check. It fails if its block raises an exception, and the next one runs all the same."""
        try:
            yield
        except Exception as error:
            self.fail(claim, error)
        else:
            self.passed += 1
            print(f"ok      {claim}", flush=True)

    def fail(self, claim, error):
        self.failed += 1
        reason = str(error) if isinstance(error, Failure) else repr(error)
        print(f"FAILED  {claim}\n        {reason}", flush=True)


def expect(condition, seen):
    if not condition:
        raise Failure(seen)


def expect_equal(actual, expected):
    expect(actual == expected, f"expected {expected!r}, got {actual!r}")


def expect_page(page, url, status=200):
    """The browser has ended at this URL, with this status."""
    expect(page.url == url and page.status == status, f"expected {status} at {url}, got {page}")
