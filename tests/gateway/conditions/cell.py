"""One reader or writer under one condition, with a topic of its own and the verdict on its result."""

import collections
import concurrent.futures
import contextlib
import functools
import re
import subprocess
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from harness import deps
from harness.checks import check, equal
from harness.cluster import Cluster, Commands
from harness.gateway import Gateway
from harness.sanitizer import scaled

from gateway.stack import Stack, running

WITHIN = 90
PARTITIONS = 3


class Row(NamedTuple):
    """A reader or a writer. `run` returns None if it has reported success, or else what it said about being incomplete.

    A reader passes what it gets to `Cell.got`. A writer sends `Cell.batches`, and notes the fate of their values in
    `Cell.acknowledged` and `Cell.refused`. Both ask `Cell.interrupts` as they go."""

    name: str
    run: Callable[["Cell"], str | None]
    writes: bool = False
    follows: bool = True  # A reader also owes the records that are written after it has begun.
    may_repeat: bool = False  # It delivers at least once, so a dead broker or an interruption can repeat records.


class Column:
    """A condition, which holds for several cells at once. This base class changes nothing."""

    name = ""
    stops_a_broker = False
    excuses = False  # A row may say that it is incomplete.
    causes_repeats = False
    is_slow = False
    interrupts = False
    replicas = 1
    value_size = 300

    def __init__(self, stack: Stack, cluster: Cluster, cleanups: contextlib.ExitStack) -> None:
        self.stack, self.cluster, self.cleanups = stack, cluster, cleanups
        self.commands = Commands(str(stack.binaries), cluster.bootstrap)
        self.count = 12_000 if stack.long else 1200
        self.cells: list[Cell] = []
        self.is_over = threading.Event()
        self.lock = threading.Lock()
        self.gateways: dict[str, Gateway] = {}

    def client_id(self, cell: "Cell") -> str:
        return "conditions"

    def gateway(self, client_id: str) -> Gateway:
        with self.lock:
            if client_id not in self.gateways:
                made = self.stack.new_gateway(self.cluster.bootstrap, {"client.id": client_id})
                self.gateways[client_id] = self.cleanups.enter_context(running(made))
            return self.gateways[client_id]

    def prepare(self) -> None:
        """It runs when the readers' topics have half of their records."""

    def midway(self, cell: "Cell") -> None:
        """It runs in the cell's thread after the first records."""

    def wants_more(self, cell: "Cell") -> bool:
        """Returns whether a writer has to send another batch, because it has not met the condition yet."""
        return False

    def last(self) -> None:
        """It runs beside the cells, and returns once the cluster is healthy again."""

    def verify(self) -> None:
        """Checks afterwards that the condition has had an effect."""

    def await_midway(self, within: float) -> None:
        deadline = time.monotonic() + scaled(within)
        for cell in self.cells:
            cell.is_midway.wait(max(0, deadline - time.monotonic()))

    @contextlib.contextmanager
    def applied(self, cells: list["Cell"]) -> Iterator[None]:
        self.cells = cells
        self.commands.run("topic", "create", *(cell.topic for cell in cells), "-p", str(PARTITIONS),
                          "-r", str(self.replicas))
        readers = [cell for cell in cells if not cell.row.writes]
        with concurrent.futures.ThreadPoolExecutor(len(cells)) as pool:
            list(pool.map(lambda cell: cell.fill(self.count // 2), readers))
            self.prepare()
            list(pool.map(lambda cell: cell.fill(self.count // 2), readers))
            lasting = pool.submit(self.last)
            lasting.add_done_callback(lambda _: self.is_over.set())
            yield
            lasting.result()
        self.verify()


class Cell:
    """`topic` has three partitions, and its name also suits a group. Every record's value begins with its key."""

    def __init__(self, column: Column, row: Row) -> None:
        self.column, self.row = column, row
        self.topic = re.sub(r"\W+", "-", f"{row.name} {column.name}").strip("-")
        self.bootstrap, self.commands = column.cluster.bootstrap, column.commands
        self.client_id = column.client_id(self)  # A quota applies to it.
        self.is_slow = column.is_slow
        self.is_midway = threading.Event()
        self.made: list[str] = []  # These values were written for a reader, or given to a writer.
        self.received: list[str] = []
        self.acknowledged: set[str] = set()
        self.refused: set[str] = set()  # The writer has said that these are not in the topic.
        self.was_interrupted = False

    @functools.cached_property
    def http(self) -> Gateway:
        return self.column.gateway(self.client_id)

    # --- for rows

    def got(self, values: Iterable[str]) -> None:
        """Takes a reader's next values. A slow reader spends two seconds on all of them together."""
        values = list(values)
        self.received += values
        if values:
            self.midway()
        if self.is_slow:
            time.sleep(2 * len(values) / self.column.count)

    def has_all(self) -> bool:
        """Tells a reader that has no end of its own when to stop."""
        return len(self.received) >= len(self.made) and len(set(self.received)) >= len(self.made)

    def batches(self) -> Iterator[list[str]]:
        """Yields the values that a writer sends. Their keys are `key_of(value)`."""
        deadline = time.monotonic() + scaled(WITHIN)
        while len(self.made) < self.column.count or self.column.wants_more(self):
            check(time.monotonic() < deadline, f"the writer has not coped with {self.column.name} in time")
            yield self.new_values(self.column.count // 6)
            self.midway()

    def midway(self) -> None:
        """Lets the condition strike, once. `got` and `batches` call it after the first records."""
        if not self.is_midway.is_set():
            self.is_midway.set()
            self.column.midway(self)

    def interrupts(self) -> bool:
        """Returns true once if the row has to be interrupted now. It then resumes in the way that the manual says."""
        is_due = self.column.interrupts and self.is_midway.is_set() and not self.was_interrupted
        self.was_interrupted |= is_due
        return is_due

    def stored(self, topic: str | None = None, partition: int | None = None) -> list[str]:
        """Returns the committed values of a topic, as kcat reads them once the condition is over."""
        check(self.column.is_over.wait(scaled(WITHIN)), f"{self.column.name} has not ended")
        chosen = [] if partition is None else ["-p", str(partition)]
        return self.kcat("-C", "-e", "-t", topic or self.topic, *chosen).splitlines()

    # --- for columns

    def new_values(self, count: int) -> list[str]:
        values = [f"{len(self.made) + index}-".ljust(self.column.value_size, "x") for index in range(count)]
        self.made += values
        return values

    def fill(self, count: int, partition: int | None = None) -> None:
        chosen = [] if partition is None else ["-p", str(partition)]
        self.kcat("-P", "-t", self.topic, "-K", ":", "-X", "batch.num.messages=25", "-X", "enable.idempotence=true",
                  *chosen, given="".join(f"{key_of(value)}:{value}\n" for value in self.new_values(count)))

    def kcat(self, *arguments: str, given: str = "") -> str:
        command = [deps.kcat(False), "-q", "-b", self.bootstrap, "-X", "fetch.wait.max.ms=10", *arguments]
        result = subprocess.run(command, input=given, capture_output=True, text=True, timeout=scaled(WITHIN))
        equal(result.returncode, 0, f"the exit status of kcat ({result.stderr})")
        return result.stdout

    # --- the verdict

    def run(self) -> str:
        at_start = set(self.made)
        try:
            said = self.row.run(self)
        finally:
            self.is_midway.set()
        check(said is None or (said and self.column.excuses), f"the result is incomplete: {said!r}")
        equal(self.was_interrupted, self.column.interrupts, "whether the row was interrupted")
        stored = self.stored()
        result = stored if self.row.writes else self.received
        if self.row.writes:
            none_of(self.acknowledged - set(stored), "were acknowledged, but are not in the topic")
            none_of(self.refused & set(stored), "were refused, but are in the topic")
        else:
            none_of(set(self.made) ^ set(stored), "differ between kcat's input and its output")
        none_of(set(result) - set(self.made), "come from nowhere")
        if said is None:
            owed = set(self.made) if self.row.writes or self.row.follows else at_start
            none_of(owed - set(result), "are missing, although success was reported")
        if not (self.row.may_repeat and self.column.causes_repeats):
            none_of({value for value, count in collections.Counter(result).items() if count > 1}, "are repeated")
        return f"It said: {said.splitlines()[0][:100]}" if said else ""


def key_of(value: str) -> str:
    return value.partition("-")[0]


def none_of(wrong: set[str], fault: str) -> None:
    check(not wrong, f"{len(wrong)} records {fault}, such as {sorted(map(key_of, wrong))[:5]}")
