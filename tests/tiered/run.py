#!/usr/bin/env python3
"""Tests tiered storage and restores with real processes and MinIO.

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
from harness.minio import TieredSites, minio_program
from harness.suite import Suite


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binaries", type=Path, default=Path("build/release/bin"))
    parser.add_argument("--only", default="", help="Run only the tests whose names contain one of these words.")
    parser.add_argument("--long", action="store_true", help="Also run the tests that take long.")
    arguments = parser.parse_args()
    try:
        minio_program()
    except deps.Missing as reason:
        suite = Suite("tiered")
        suite.report("tiered: all tests", "skip", str(reason), 0)
        return suite.finish()
    if sys.executable != (python := deps.python()):
        os.execv(python, [python, *sys.argv])
    # Nodes must never find the credentials or the endpoints of the person who runs the tests.
    for name in [name for name in os.environ if name.startswith(("AWS_", "AZURE_"))]:
        del os.environ[name]
    os.environ["no_proxy"] = f"127.0.0.1,{os.environ.get('no_proxy') or os.environ.get('NO_PROXY', '')}"
    with tempfile.TemporaryDirectory(prefix="moldau-tiered-") as folder, Suite("tiered", arguments.only) as suite:
        sites = TieredSites(Path(folder), arguments.binaries.resolve(), arguments.long)
        for path in sorted(Path(__file__).parent.glob("test_*.py")):
            module = importlib.import_module(f"tiered.{path.stem}")
            getattr(module, path.stem.replace("test_", "run_", 1))(suite, sites)
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
