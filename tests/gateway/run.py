#!/usr/bin/env python3
"""Tests moldau-gateway as a real process, in front of Moldau or Apache Kafka.

Each module test_NAME.py in this folder has a function run_NAME(suite, stack)."""

import argparse
import importlib
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from gateway.stack import Stack, stop_cleanly
from harness.suite import Suite


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binaries", type=Path, default=Path("build/release/bin"))
    parser.add_argument("--only", default="", help="Run only the tests whose names contain one of these words.")
    parser.add_argument("--against", choices=["moldau", "kafka"], default="moldau")
    parser.add_argument("--long", action="store_true", help="Also run the tests that take long.")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="moldau-gateway-") as folder, Suite("gateway", arguments.only) as suite:
        stack = Stack(Path(folder), arguments.binaries.resolve(), arguments.against == "kafka", arguments.long)
        with stack.cleanups:
            for path in sorted(Path(__file__).parent.glob("test_*.py")):
                module = importlib.import_module(f"gateway.{path.stem}")
                getattr(module, path.stem.replace("test_", "run_", 1))(suite, stack)
            suite.only = None
            if gateways := stack.shared_gateways():
                suite.run("the shared gateways stop cleanly", lambda: stop_cleanly(*gateways))
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
