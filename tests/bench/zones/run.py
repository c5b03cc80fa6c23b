#!/usr/bin/env python3
"""Counts the bytes between three zones, with direct replication, through the bucket, and for Apache Kafka.

Everything runs on loopback, in a network namespace that this script makes, so it needs root.
docs/reference/benchmarks.md has the method."""

import argparse
import os
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from harness import deps

if sys.executable != (python := deps.python()):  # That one has confluent_kafka.
    os.execv(python, [python, *sys.argv])

from bench.zones import network, tables
from bench.zones.scenarios import SCENARIOS, run_scenario
from harness.checks import Failed
from harness.minio import TieredSites, minio_program
from harness.process import kill_all
from harness.suite import exit_on_sigterm
from harness.tree import ROOT


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench zones", description=__doc__)
    parser.add_argument("--only", nargs="+", choices=SCENARIOS, default=list(SCENARIOS), help="the scenarios to run")
    parser.add_argument("--seconds", type=float, default=20, help="how long each scenario is measured")
    parser.add_argument("--rate", type=float, default=15, help="the MB/s of all producers together")
    parser.add_argument("--build", type=Path, default=ROOT / "build/release/bin", metavar="DIR",
                        help="the folder of the programs, or a build with them in bin")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a config of Moldau's brokers")
    arguments = parser.parse_args()
    binaries = arguments.build / "bin" if (arguments.build / "bin").is_dir() else arguments.build
    # Nothing can be downloaded from within the namespace.
    minio_program()
    arguments.kafka_lib = deps.kafka_lib(True) if "kafka" in arguments.only else None
    network.enter_new_namespace()
    exit_on_sigterm()
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    results = {}
    try:
        for name in arguments.only:
            print(f"bench: {name}: {SCENARIOS[name].title}", file=sys.stderr, flush=True)
            with tempfile.TemporaryDirectory(dir=ROOT / "build/bench") as folder:
                try:
                    sites = TieredSites(Path(folder), binaries.resolve(), False)
                    results[name] = run_scenario(sites, SCENARIOS[name], arguments)
                finally:
                    kill_all()
    finally:
        if results:
            print(tables.targets(results), tables.details(results), sep="\n\n", flush=True)


if __name__ == "__main__":
    try:
        main()
    except (Failed, deps.Missing) as failure:
        sys.exit(f"bench: {failure}")
