"""Waits for a condition. Most tests need only `until`. Every function here is built on the one loop in `poll`.

Under a sanitizer, every wait gets a multiple of its time."""

import time
from collections.abc import Callable, Container
from typing import Any, TypeVar

from harness.checks import Failed, equal
from harness.sanitizer import scaled

T = TypeVar("T")
# A pause is a number of seconds, or a function that computes them from the seconds that have passed.
Pause = float | Callable[[float], float]


class TimedOut(Failed):
    """A condition did not become true in time."""


def until(
    what: str,
    within: float,
    condition: Callable[[], T | None],
    every: Pause = 0.1,
    explain: Callable[[], str] | None = None,
    retry_on: tuple[type[Exception], ...] = (),
) -> T:
    """Calls `condition` until it returns something true, and returns that. Raises TimedOut after `within` seconds.

    `explain` adds to the message of a timeout. An exception of a type in `retry_on` counts as false, and any other
    ends the wait."""
    last_error = ""

    def attempt() -> T | None:
        nonlocal last_error
        try:
            return condition()
        except retry_on as error:
            last_error = f" ({error})"
            return None

    if result := poll(within, attempt, bool, every):
        return result
    raise TimedOut(f"{what}: not within {scaled(within):g} s{last_error}" + (f"\n{explain()}" if explain else ""))


def seconds_until(what: str, within: float, condition: Callable[[], object], **options: Any) -> float:
    """Waits as `until` does, and returns how long that took."""
    began = time.monotonic()
    until(what, within, condition, **options)
    return time.monotonic() - began


def until_equal(what: str, within: float, read: Callable[[], object], want: object, every: float = 0.1) -> None:
    """Waits until `read` returns `want`. A failure shows the last value."""
    equal(poll(within, read, lambda got: got == want, every), want, what)


def retry_while(errors: Container[int], request: Callable[[], int], within: float = 60, every: float = 0.1) -> int:
    """Repeats a request while its error code is one of `errors`, and returns the last error code."""
    return poll(within, request, lambda error: error not in errors, every)


def poll(within: float, read: Callable[[], T], is_final: Callable[[T], object], every: Pause = 0.1) -> T:
    """Calls `read` at least once, and again until its value is final or the time is up. Returns the last value."""
    began = time.monotonic()
    while True:
        value = read()
        if is_final(value) or (elapsed := time.monotonic() - began) >= scaled(within):
            return value
        time.sleep(every(elapsed) if callable(every) else every)
