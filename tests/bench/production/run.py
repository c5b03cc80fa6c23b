#!/usr/bin/env python3
"""Compares Moldau with Apache Kafka as they are deployed: three replicas, TLS, idempotent producers and acks=all.

All load goes to processes that this script starts on 127.0.0.1. docs/reference/benchmarks.md has the method."""

import argparse
import json
import shutil
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from bench import pages, report
from bench.production import clusters, loads
from bench.workloads import Workload
from harness.checks import Failed
from harness.suite import exit_on_sigterm
from harness.tree import ROOT

SIDES = ("kafka", "moldau", "floor")
NAMES = [workload.name for workload in loads.WORKLOADS]
Measured = dict[tuple[str, int, str], loads.Figures]


def options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench production", description=__doc__)
    parser.add_argument("--pairs", type=int, default=5, help="how often each side is started (default: 5)")
    parser.add_argument("--only", default=",".join(NAMES), help="some of " + ", ".join(NAMES) + ", with commas")
    parser.add_argument("--side", choices=SIDES, action="append", help="measure only this side; may be repeated")
    parser.add_argument("--seconds", type=float, default=5, help="the length of the timed loads (default: 5)")
    parser.add_argument("--bin", type=Path, default=ROOT / "build/release/bin", help="the directory of the programs")
    parser.add_argument("--against", type=Path, metavar="DIR", help="another build of Moldau, in Kafka's place")
    parser.add_argument("--perf", type=Path, metavar="DIR", help="write a profile of each load into this directory")
    parser.add_argument("--markdown", action="store_true", help="print the table as Markdown")
    args = parser.parse_args()
    args.only = args.only.split(",")
    if unknown := set(args.only) - set(NAMES):
        parser.error(f"--only: there is no workload {', '.join(sorted(unknown))}")
    return args


class Bench:
    def __init__(self, args: argparse.Namespace, folder: Path) -> None:
        self.args, self.folder = args, folder
        self.control = pages.Control()
        self.certificates = clusters.Certificates(folder / "certificates")
        self.measured: Measured = {}

    def make(self, side: str, folder: Path) -> clusters.Cluster:
        if side == "floor":
            return clusters.Floor(folder, self.control, self.certificates, self.args.bin)
        if side == "kafka" and not self.args.against:
            return clusters.Kafka(folder, self.control, self.certificates)
        binaries = self.args.bin if side == "moldau" else self.args.against
        return clusters.Moldau(folder, self.control, self.certificates, binaries)

    def measure(self, pair: int, side: str, workloads: list[Workload]) -> None:
        folder = self.folder / f"{side}-{pair}"
        profiles = self.args.perf and self.args.perf / folder.name
        if profiles:
            profiles.mkdir(parents=True, exist_ok=True)
        cluster = self.make(side, folder)
        try:
            cluster.start()
            client = loads.Client(cluster, self.args.bin, self.certificates, self.args.seconds, profiles)
            if any(workload.name in ("bulk", "tail", "catch-up") for workload in workloads):
                loads.warm_up(client)
            for workload in workloads:
                figures = self.measured[workload.name, pair, side] = workload.run(client)  # type: ignore[operator]
                shown = {key: round(value, 3) if isinstance(value, float) else value for key, value in figures.items()}
                print(f"bench: {side} {workload.name}: {json.dumps(shown)}", file=sys.stderr, flush=True)
        finally:
            cluster.end()
            shutil.rmtree(folder, ignore_errors=True)

    def run(self) -> None:
        chosen = [workload for workload in loads.WORKLOADS if workload.name in self.args.only]
        sides = self.args.side or SIDES
        for pair in range(self.args.pairs):
            for side in reversed(sides) if pair % 2 else sides:
                busy = [each for each in chosen if each.name == "bulk" or (each.name != "idle" and side != "floor")]
                if busy:
                    self.measure(pair, side, busy)
        # This comes last and only once, because creating and deleting 30,000 directories slows the file system down.
        for side in sides:
            if "idle" in self.args.only and side != "floor":
                self.measure(0, side, [each for each in chosen if each.name == "idle"])


def main() -> int:
    args = options()
    exit_on_sigterm()
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    status = 0
    with tempfile.TemporaryDirectory(dir=ROOT / "build/bench") as folder:
        bench = Bench(args, Path(folder))
        try:
            bench.run()
        except (Failed, KeyboardInterrupt) as error:
            print(f"bench: {error or 'interrupted'}", file=sys.stderr)
            status = 1
    print((report.markdown if args.markdown else report.table)(report.summarise(loads.WORKLOADS, bench.measured)))
    print(f"\nThese are medians of {args.pairs} pairs. Page cache: {bench.control.describe()}.")
    if args.against:
        print(f"The column Kafka has the figures of {args.against}, so the targets do not apply.")
    return status


if __name__ == "__main__":
    sys.exit(main())
