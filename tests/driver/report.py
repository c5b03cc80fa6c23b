"""Counts the results of each kind, and prints the table that closes a run."""

import re
from dataclasses import dataclass

COUNT = re.compile(r"^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$", re.M)
# The line of a failed test, with the indented lines that explain it.
FAILURE = re.compile(r"^(?:FAIL|\[  FAILED  \]).*(?:\n[ \t].*)*", re.M)
JAVA_FRAME = re.compile(r" *\tat ")  # Java prints the cause before its frames, so they would displace it.
FAILURES_SHOWN, FAILURE_LINES, FAILURE_WIDTH = 5, 4, 300


@dataclass(frozen=True)
class Count:
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    note: str = ""

    def __add__(self, other: "Count") -> "Count":
        return Count(self.passed + other.passed, self.failed + other.failed, self.skipped + other.skipped)

    def __str__(self) -> str:
        skipped = f", {self.skipped} skipped" if self.skipped else ""
        return f"{self.passed} passed, {self.failed} failed{skipped}" + (f": {self.note}" if self.note else "")


def count_of(output: str, status: int) -> Count:
    """The last count in a suite's output. A suite that fails without counting a failure counts as one, unless
    it skipped everything: some suites exit with status 1 whenever no test passed. So does one that found no test."""
    found = COUNT.findall(output)
    if not found:
        return Count(failed=1, note=f"it exited with status {status} and printed no count")
    passed, failed, skipped = (int(number or 0) for number in found[-1])
    if passed + failed + skipped == 0:
        return Count(failed=1, note="it ran no test")
    if status != 0 and failed == 0 and (passed or not skipped):
        return Count(passed, 1, skipped, f"it exited with status {status}")
    return Count(passed, failed, skipped)


def failures_in(output: str) -> list[str]:
    """Returns the first failures in a suite's output, each shortened to its first line and its last few."""
    lines = []
    for failure in FAILURE.findall(output)[:FAILURES_SHOWN]:
        first, *more = (line for line in failure.splitlines() if not JAVA_FRAME.match(line))
        lines += [line[:FAILURE_WIDTH] for line in (first, *more[1 - FAILURE_LINES:])]
    return lines


@dataclass(frozen=True)
class Row:
    name: str
    seconds: float
    cpu_seconds: float
    budget: int = 0  # A row without a budget has 0.
    count: Count | None = None

    def __str__(self) -> str:
        over = "(over budget)" if 0 < self.budget < round(self.seconds) else ""
        result = f"{self.count or ''} {over}".strip()
        return f"{self.name:<18}{self.seconds:>8.0f}{self.cpu_seconds:>8.0f}{self.budget or '':>8}  {result}".rstrip()


def total_of(rows: list[Row]) -> Count:
    return sum((row.count for row in rows if row.count), Count())


def table(rows: list[Row], seconds: float) -> str:
    """The rows overlap in time, so the whole run's `seconds` are less than their sum."""
    total = Row("total", seconds, sum(row.cpu_seconds for row in rows))
    head = f"{'kind':<18}{'seconds':>8}{'CPU':>8}{'budget':>8}  result"
    return "\n".join(map(str, [head, *rows, total, total_of(rows)]))
