"""Runs tests. A test is a function that raises to fail, and may return a note for its line of output."""

import concurrent.futures
import functools
import os
import signal
import sys
import tempfile
import threading
import time
import traceback
from collections.abc import Callable, Iterable
from typing import Any

from harness.checks import Failed, check
from harness.deps import Missing
from harness.process import interrupted, kill_all
from harness.tree import ROOT

Test = Callable[[], object]


class Suite:
    """The tests of one run. Used as a context, it kills what they have spawned, also after SIGTERM or Ctrl-C.

    `only` has comma-separated words, of which a test's name must contain one. A test that raises `deps.Missing` is
    skipped, unless `must_run_all` makes that a failure. Reports of failures go to build/test-logs/`name`."""

    def __init__(self, name: str, only: str | None = None, must_run_all: bool = True) -> None:
        self.name, self.only, self.logs = name, only, ROOT / "build/test-logs" / name
        # Only root can install every package and mount file systems. For other users, what is missing is a skip.
        self.must_run_all = must_run_all and os.geteuid() == 0
        self.passed = self.failed = self.skipped = 0
        self.lock = threading.Lock()

    def __enter__(self) -> "Suite":
        exit_on_sigterm()
        return self

    def __exit__(self, *_: object) -> None:
        kill_all()

    def wants(self, name: str) -> bool:
        return not self.only or any(word in name for word in self.only.split(","))

    def run(self, name: str, test: Test) -> bool | None:
        """Runs one test now. Returns whether it passed, or None if it was not wanted."""
        if not self.wants(name):
            return None
        began = time.monotonic()
        try:
            note, verdict = str(test() or ""), "ok"
        except Missing as reason:
            note, verdict = str(reason), "FAIL" if self.must_run_all else "skip"
        except Failed as failure:
            note, verdict = str(failure), "FAIL"
        except Exception:  # A test that breaks is a test that fails.
            note, verdict = traceback.format_exc(), "FAIL"
        self.report(name, verdict, note, time.monotonic() - began)
        return verdict == "ok"

    def run_in_folder(self, name: str, test: Callable[[str], object]) -> bool | None:
        """Gives the test a temporary folder. No other test may run meanwhile, since all processes are killed after it.

        They are killed before the folder is removed, because a process that still writes makes the removal fail."""
        if not self.wants(name):
            return None
        with tempfile.TemporaryDirectory(prefix=f"moldau-{self.name}-") as folder:
            try:
                return self.run(name, lambda: test(folder))
            finally:
                kill_all()

    def run_all(self, tests: Iterable[tuple[str, Test]], at_once: int) -> dict[str, bool | None]:
        """Runs up to `at_once` tests at a time, and returns the result of `run` for each name."""
        with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
            try:
                futures = {name: pool.submit(self.run, name, test) for name, test in tests}
                return {name: future.result() for name, future in futures.items()}
            except (KeyboardInterrupt, SystemExit):
                interrupted.set()
                pool.shutdown(wait=False, cancel_futures=True)
                kill_all()
                raise

    def report(self, name: str, verdict: str, note: str, seconds: float) -> None:
        if interrupted.is_set():  # The test's processes were killed, so its result means nothing.
            return
        with self.lock:
            self.passed += verdict == "ok"
            self.failed += verdict == "FAIL"
            self.skipped += verdict == "skip"
            head, *more = note.rstrip().splitlines() or [""]
            print(f"{verdict:4}  {name} ({seconds:.1f} s){'  ' + head if head else ''}")
            for line in more[-60:]:
                print(f"        {line}")
            sys.stdout.flush()
        if verdict == "FAIL":
            self.logs.mkdir(parents=True, exist_ok=True)
            (self.logs / (name.replace("/", "-").replace(" ", "_").replace(":", "") + ".log")).write_text(note + "\n")

    def finish(self) -> int:
        """Prints the count that tests/driver reads, and returns the exit status. A run without any test fails."""
        is_empty = self.passed + self.failed + self.skipped == 0
        if is_empty:
            print(f"FAIL  {self.name} ran no test" + (f" with --only {self.only}" if self.only else ""))
        print(f"{self.passed} passed, {self.failed} failed" + (f", {self.skipped} skipped" if self.skipped else ""))
        return int(self.failed != 0 or is_empty)


def exit_on_sigterm() -> None:
    """Makes SIGTERM raise SystemExit, so that `finally` blocks clean up."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))


def run_on_a_node(suite: Suite, context: Any, kind: str, tests: Iterable[tuple[str, Callable[[Any], object]]],
                  make: Callable[[Any], object], settings: dict[str, str] | None = None) -> None:
    """Starts a node and passes `make(node)` to each test. A last test checks that the node is still running."""
    wanted = [(f"{kind}: {name}", test) for name, test in tests if suite.wants(f"{kind}: {name}")]
    if not wanted:
        return
    node = context.new_node(settings)
    fixtures = []

    def start() -> None:
        node.start()
        fixtures.append(make(node))

    if not suite.run(f"{kind}: a node of its own", start) and not fixtures:
        start()
    for name, test in wanted:
        suite.run(name, functools.partial(test, fixtures[0]))
    suite.run(f"{kind}: the node lived through it all", lambda: check(node.alive(), node.log()[-3000:]))
    node.stop()
