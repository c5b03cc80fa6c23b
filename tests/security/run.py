#!/usr/bin/env python3
"""Locked nodes and clusters: TLS, logins, ACLs, quotas. Every function test_* of the files test_*.py is a test."""

import argparse
import functools
import importlib
import pathlib
import signal
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "client"), str(HERE.parent / "cluster")]
from harness import node as nodes  # noqa: E402
from harness.suite import Suite  # noqa: E402
from locked import World  # noqa: E402


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binaries", type=pathlib.Path, default=HERE.parents[1] / "build/release/bin")
    parser.add_argument("--against", choices=["moldau", "kafka"], help="Kafka's answers are recorded anew")
    parser.add_argument("--all", action="store_true", help="every client by every way in, not by one each")
    parser.add_argument("--only", help="tests whose name contains one of these words")
    parser.add_argument("--install", action="store_true", help="nothing is skipped")
    arguments = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    suite = Suite(arguments.only, arguments.install, str(HERE.parents[1] / "build/test-logs/security"))
    with tempfile.TemporaryDirectory(prefix="moldau-security-") as folder:
        world = World(pathlib.Path(folder), arguments.binaries.resolve(), arguments.against == "kafka", arguments.all)
        tests = []
        for path in sorted(HERE.glob("test_*.py")):
            module = vars(importlib.import_module(path.stem))
            if module.get("FOR_KAFKA_TOO") or not world.is_kafka:
                found = [
                    (name[5:].replace("_", " "), test) for name, test in module.items() if name.startswith("test_")
                ]
                tests += [(f"{path.stem[5:]}: {name}", functools.partial(test, world)) for name, test in found]
        try:
            suite.run_all(tests, at_once=2)
        finally:
            nodes.end_all()
    print(suite.summary())
    return int(suite.failed != 0 or suite.passed == 0)


if __name__ == "__main__":
    sys.exit(main())
