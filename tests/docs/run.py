#!/usr/bin/env python3
"""Checks the links, named files, vocabulary, command lines and resources of the manual, and runs its local steps.

usage: run.py --binaries DIRECTORY [--only WORD]

The tutorial's steps need Kubernetes, so tests/kube/test_tutorial.py runs them."""

import argparse
import os
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from docs import test_benchmarks, test_pages
from harness.suite import Suite
from harness.tree import ROOT


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--binaries", default=ROOT / "build/release/bin")
    parser.add_argument("--only", default="")
    arguments = parser.parse_args()
    with Suite("docs", arguments.only) as suite:
        test_pages.run_all(suite, os.path.abspath(arguments.binaries))
        test_benchmarks.run_all(suite)
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
