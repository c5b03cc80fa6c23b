#!/usr/bin/env python3
"""Tests cluster links with real processes, from Apache Kafka and from Moldau.

Each module test_NAME.py in this folder has a function run_NAME(suite, sites). The tests run with the Python of
`deps.python`, so they can import confluent_kafka."""

import argparse
import importlib
import os
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import deps
from harness.link import Sites
from harness.suite import Suite


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binaries", type=Path, default=Path("build/release/bin"))
    parser.add_argument("--only", default="", help="Run only the tests whose names contain one of these words.")
    parser.add_argument("--long", action="store_true", help="Also run the tests that take long.")
    arguments = parser.parse_args()
    if sys.executable != (python := deps.python()):
        os.execv(python, [python, *sys.argv])
    with tempfile.TemporaryDirectory(prefix="moldau-link-") as folder, Suite("link", arguments.only) as suite:
        sites = Sites(Path(folder), arguments.binaries.resolve(), arguments.long)
        for path in sorted(Path(__file__).parent.glob("test_*.py")):
            module = importlib.import_module(f"link.{path.stem}")
            getattr(module, path.stem.replace("test_", "run_", 1))(suite, sites)
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
