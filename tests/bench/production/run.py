#!/usr/bin/env python3
"""Compares Moldau with Apache Kafka as they are deployed: three replicas, TLS, idempotent producers and acks=all.

The clusters start once. Kafka runs each workload for minutes before anything is measured, so that its JVMs are warm.
All load goes to processes that this script starts on 127.0.0.1. docs/reference/benchmarks.md has the method."""

import argparse
import contextlib
import json
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from bench import pages, report
from bench.production import clusters, loads, tables
from bench.workloads import Workload
from harness.checks import Failed
from harness.suite import exit_on_sigterm
from harness.tree import ROOT

SIDES = ("kafka", "moldau", "floor")
NAMES = [workload.name for workload in loads.WORKLOADS]
Measured = dict[tuple[str, int, str], loads.Figures]


def options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench production", description=__doc__)
    parser.add_argument("--pairs", type=int, default=5, help="how often each side is measured (default: 5)")
    parser.add_argument("--warm-seconds", type=float, default=180,
                        help="how long Kafka runs each workload first; the other sides run it once (default: 180)")
    parser.add_argument("--only", default=",".join(NAMES), help="some of " + ", ".join(NAMES) + ", with commas")
    parser.add_argument("--side", choices=SIDES, action="append", help="measure only this side; may be repeated")
    parser.add_argument("--seconds", type=float, default=5, help="the length of the timed loads (default: 5)")
    parser.add_argument("--bin", type=Path, default=ROOT / "build/release/bin", help="the directory of the programs")
    parser.add_argument("--against", type=Path, metavar="DIR", help="another build of Moldau, in Kafka's place")
    parser.add_argument("--perf", type=Path, metavar="DIR", help="write a profile of each load into this directory")
    parser.add_argument("--markdown", action="store_true", help="print the table as Markdown, for the manual")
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
        self.clients: dict[str, loads.Client] = {}
        self.measured: Measured = {}
        self.warm_up_rounds: dict[str, list[loads.Figures]] = {}  # Kafka's, by workload.

    def is_jvm(self, side: str) -> bool:
        return side == "kafka" and not self.args.against

    def make(self, side: str, folder: Path) -> clusters.Cluster:
        if side == "floor":
            return clusters.Floor(folder, self.control, self.certificates, self.args.bin)
        if self.is_jvm(side):
            return clusters.Kafka(folder, self.control, self.certificates)
        binaries = self.args.bin if side == "moldau" else self.args.against
        return clusters.Moldau(folder, self.control, self.certificates, binaries)

    def run_once(self, side: str, workload: Workload, label: str) -> loads.Figures:
        """The other clusters stay up without load, because stopping their processes would expire their sessions."""
        others = [client.cluster for name, client in self.clients.items() if name != side]
        before = sum(cluster.cpu_seconds() for cluster in others)
        figures: loads.Figures = workload.run(self.clients[side])  # type: ignore[operator]
        figures["idle_clusters_cpu_s"] = sum(cluster.cpu_seconds() for cluster in others) - before
        shown = {key: round(value, 3) if isinstance(value, float) else value for key, value in figures.items()}
        print(f"bench: {label}: {side} {workload.name}: {json.dumps(shown)}", file=sys.stderr, flush=True)
        self.clients[side].settle()
        return figures

    def warm_up(self, side: str, workloads: list[Workload]) -> None:
        """The workloads take turns, as they do in the pairs, so that the JVMs compile code that suits them all."""
        seconds_left = dict.fromkeys(workloads, self.args.warm_seconds if self.is_jvm(side) else 0)
        while workloads:
            for workload in workloads:
                began = time.monotonic()
                figures = self.run_once(side, workload, "warm-up")
                seconds_left[workload] -= time.monotonic() - began
                if self.is_jvm(side):
                    self.warm_up_rounds.setdefault(workload.name, []).append(figures)
            workloads = [workload for workload in workloads if seconds_left[workload] > 0]

    def measure(self, pair: int, sides: list[str], workload: Workload) -> None:
        """Keeps only whole pairs, so that the medians and the range of an interrupted run describe the same loads."""
        measured = {}
        for side in reversed(sides) if pair % 2 else sides:
            if self.args.perf:
                profiles = self.clients[side].profiles = self.args.perf / f"{side}-{pair}"
                profiles.mkdir(parents=True, exist_ok=True)
            measured[workload.name, pair, side] = self.run_once(side, workload, f"pair {pair + 1}")
            self.clients[side].profiles = None
        self.measured |= measured

    def run(self, stack: contextlib.ExitStack) -> None:
        chosen = [workload for workload in loads.WORKLOADS if workload.name in self.args.only]
        work = {side: [each for each in chosen if side != "floor" or each.name == "bulk"]
                for side in self.args.side or SIDES}
        for side in filter(work.get, work):
            cluster = self.make(side, self.folder / side)
            stack.callback(cluster.end)
            cluster.start()
            self.clients[side] = loads.Client(cluster, self.args.bin, self.certificates, self.args.seconds)
        for side in self.clients:
            self.warm_up(side, [each for each in work[side] if each != loads.IDLE])
        for pair in range(self.args.pairs):
            for workload in chosen:
                if workload != loads.IDLE:
                    self.measure(pair, [side for side in work if workload in work[side]], workload)
        # This comes last and only once, because creating and deleting 30,000 directories slows the file system down.
        # Each cluster ends afterwards, since that many partitions would take CPU time from the next.
        for side in work:
            if loads.IDLE in work[side]:
                loads.create_idle_partitions(self.clients[side])
                self.warm_up(side, [loads.IDLE])
                self.measure(0, [side], loads.IDLE)
                self.clients.pop(side).cluster.end()


def main() -> int:
    args = options()
    exit_on_sigterm()
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    status = 0
    with tempfile.TemporaryDirectory(dir=ROOT / "build/bench") as folder:
        bench = Bench(args, Path(folder))
        try:
            with contextlib.ExitStack() as stack:
                bench.run(stack)
        except (Failed, KeyboardInterrupt) as error:
            print(f"bench: {error or 'interrupted'}", file=sys.stderr)
            status = 1
    rows = report.summarise(loads.WORKLOADS, bench.measured)
    if bench.warm_up_rounds:
        print(tables.warm_up_series(loads.WORKLOADS, bench.warm_up_rounds), end="\n\n")
    print(tables.for_manual(rows) if args.markdown else report.table(rows))
    pairs = len({pair for _, pair, _ in bench.measured})
    print(f"\nThese are medians of {pairs} pairs. Page cache: {bench.control.describe()}.")
    if args.against:
        print(f"The column Kafka has the figures of {args.against}, so the targets do not apply.")
    return status


if __name__ == "__main__":
    sys.exit(main())
