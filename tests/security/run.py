#!/usr/bin/env python3
"""Tests TLS, authentication, ACLs and quotas. Every function test_* in the files test_*.py is a test."""

import argparse
import functools
import importlib
import pathlib
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness.suite import Suite
from security.secured_node import World

HERE = pathlib.Path(__file__).resolve().parent


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binaries", type=pathlib.Path, default=HERE.parents[1] / "build/release/bin")
    parser.add_argument("--against", choices=["moldau", "kafka"], help="with kafka, its responses are recorded again")
    parser.add_argument("--all", action="store_true", help="every client by every way in, not by one each")
    parser.add_argument("--only", help="tests whose name contains one of these words")
    parser.add_argument("--install", action="store_true", help="nothing is skipped")
    arguments = parser.parse_args()
    suite = Suite("security", arguments.only, arguments.install)
    with tempfile.TemporaryDirectory(prefix="moldau-security-") as folder, suite:
        world = World(pathlib.Path(folder), arguments.binaries.resolve(), arguments.against == "kafka", arguments.all)
        tests = []
        for path in sorted(HERE.glob("test_*.py")):
            module = vars(importlib.import_module(f"security.{path.stem}"))
            if module.get("FOR_KAFKA_TOO") or not world.is_kafka:
                found = [
                    (name[5:].replace("_", " "), test) for name, test in module.items() if name.startswith("test_")
                ]
                tests += [(f"{path.stem[5:]}: {name}", functools.partial(test, world)) for name, test in found]
        suite.run_all(tests, at_once=2)
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
