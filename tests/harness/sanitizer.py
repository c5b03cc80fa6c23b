"""Adapts the tests to programs that were built with a sanitizer. MOLDAU_SANITIZER names it, as `asan` or `tsan`."""

import os
import re

from harness.checks import check

NAME = os.environ.get("MOLDAU_SANITIZER", "")
TIMEOUT_FACTOR = 5 if NAME else 1


def scaled(seconds: float) -> float:
    """Returns a timeout that only ends a stuck test, with more time for slower programs."""
    return seconds * TIMEOUT_FACTOR


def sanitizer_variables() -> dict[str, str]:
    """Returns what a test must add to an environment of its own, so that no report of a sanitizer is lost."""
    return {name: value for name, value in os.environ.items() if re.match(r"(A|L|T|UB)SAN_", name)}


def check_memory(size: int, limit: int, what: str) -> None:
    """Checks a bound on resident memory, except under a sanitizer.

    There, most of that memory is the sanitizer's: shadow memory, red zones, and freed blocks in quarantine."""
    check(NAME or size < limit, f"{what}: {size / 1e6:.0f} MB, and the limit is {limit / 1e6:.0f} MB")
