# /// script
# requires-python = ">=3.14"
# dependencies = ["chdb-core==26.11.1"]  # In 26.12.0, a Kafka table does not find its materialized views.
# ///
"""Runs totals.sql in an embedded ClickHouse, and prints the totals whenever they change, until you press Ctrl-C."""

import contextlib
import os
import signal
import sys
import threading
import uuid
from pathlib import Path
from string import Template

from chdb.session import Session

HERE = Path(__file__).resolve().parent
PROBLEMS = """
    SELECT format('skipped a record that is not an order: partition={} offset={}', partition, offset) FROM skipped
    UNION ALL
    SELECT format('{}: {}', table, extract(arrayJoin(exceptions.text), '^[^\\n]*')) FROM system.kafka_consumers
"""


def create_tables(clickhouse: Session) -> None:
    script = Template((HERE / "totals.sql").read_text()).substitute(
        brokers=os.environ.get("MOLDAU_BROKERS", "127.0.0.1:9092"),
        group=f"clickhouse-example-{uuid.uuid4()}",  # The tables are temporary, so each run reads the whole topic.
    )
    for statement in script.split(";\n\n"):
        try:
            clickhouse.query(statement)
        except RuntimeError as error:
            # The embedded ClickHouse reports this after it has created a Kafka table, although the table works.
            if "Shutdown was called" not in str(error):
                raise


def main() -> None:
    stopped = threading.Event()
    signal.signal(signal.SIGINT, lambda *_: stopped.set())
    with contextlib.closing(Session(f":memory:?config-file={HERE / 'config.xml'}")) as clickhouse:
        create_tables(clickhouse)
        printed, reported = "", set[str]()
        while not stopped.wait(1):
            for problem in str(clickhouse.query(PROBLEMS, "TSVRaw")).splitlines():
                if problem not in reported:
                    print(problem, file=sys.stderr)
                    reported.add(problem)
            totals = str(clickhouse.query("SELECT * FROM totals", "PrettyCompactNoEscapes"))
            if totals != printed:
                print(totals, flush=True)
                printed = totals


if __name__ == "__main__":
    main()
