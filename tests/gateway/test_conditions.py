"""Every command and route that reads or writes records, under every condition that can cut its work short.

The rows are the lists ROWS of the modules conditions/rows_*.py, and the columns are in conditions/columns.py. Each cell
compares the result with what kcat reads. The result must be whole, or the reader or writer must have said that it is
not."""

import contextlib
import importlib
import traceback
from pathlib import Path

from harness.cluster import Cluster
from harness.suite import Suite

from gateway.conditions.cell import Cell, Column, Row
from gateway.conditions.columns import COLUMNS, LONG_COLUMNS
from gateway.stack import Stack

# A short window makes a quota throttle after little data.
SETTINGS = {"quota.window.num": "2", "offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "1",
            "share.coordinator.state.topic.num.partitions": "3", "group.share.min.record.lock.duration.ms": "1000"}


def all_rows() -> list[Row]:
    paths = sorted((Path(__file__).parent / "conditions").glob("rows_*.py"))
    return [row for path in paths for row in importlib.import_module(f"gateway.conditions.{path.stem}").ROWS]


def title(row: Row, column: type[Column]) -> str:
    return f"conditions: {row.name} with {column.name}"


def run_column(suite: Suite, stack: Stack, cluster: Cluster, kind: type[Column], rows: list[Row]) -> None:
    try:
        with contextlib.ExitStack() as cleanups:
            column = kind(stack, cluster, cleanups)
            cells = [Cell(column, row) for row in rows]
            with column.applied(cells):
                suite.run_all([(title(cell.row, kind), cell.run) for cell in cells], len(cells))
    except Exception:
        suite.report(f"conditions: {kind.name}", "FAIL", traceback.format_exc(), 0)


def run_conditions(suite: Suite, stack: Stack) -> None:
    table = {column: rows for column in COLUMNS + LONG_COLUMNS * stack.long
             if (rows := [row for row in all_rows() if suite.wants(title(row, column))])}
    if stack.is_kafka or not table:
        return
    cluster = Cluster(stack.new_folder(), stack.binaries, brokers=3, controllers=1, settings=SETTINGS)
    cluster.start()
    # The cells of all conditions at once are too many for two cores that other suites use too.
    for column, rows in table.items():
        run_column(suite, stack, cluster, column, rows)
    cluster.stop_cleanly()
