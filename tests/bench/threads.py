#!/usr/bin/env python3
"""Shows how evenly three brokers divide their work among many reactors, by each thread's CPU time. A share is the time
of all reactors of a broker, divided by their number. The exit status is 1 if any thread takes more than two shares."""

import argparse
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import deps
from harness.checks import equal
from harness.cluster import Cluster, Commands
from harness.process import kill_all, spawn
from harness.tree import ROOT

SHARES_MAX = 2
START_SECONDS_MAX = 60
SETTLE_SECONDS = 6  # The members of a share group get their final partitions with their next heartbeat.
# Each workload has the options of its load, and the roles of the brokers.
WORKLOADS = {
    "mixed": ([], ["leads and follows"] * 3),
    "apart": (["-apart"], ["leads", "leads", "follows"]),
    "queue": (["-queue"], ["serves one share group"] * 3),
}
ROW = "{:<8} {:>6}  {:<22} {:>10} {:>9} {:>7} {:>9} {:>12} {:>10}"

ThreadSeconds = dict[tuple[str, str], float]  # The keys have a thread's name and its ID.


def options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench threads", description=__doc__)
    parser.add_argument("--only", choices=WORKLOADS, help="run only this workload")
    parser.add_argument("--reactors", type=int, default=32, help="the reactors of each broker (default 32)")
    parser.add_argument("--clients", type=int, default=62, help="so many producers and so many consumers (default 62)")
    parser.add_argument("--partitions", type=int, default=186, help="the topic's partitions (default 186)")
    parser.add_argument("--rate", type=int, default=5000, help="records of 1 KiB per second (default 5000)")
    parser.add_argument("--seconds", type=float, default=10, help="the length of each measurement (default 10)")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="set a config of the brokers")
    parser.add_argument("--verbose", action="store_true", help="print the shares of every reactor")
    parser.add_argument("--build", default="build/release", metavar="DIR", help="the folder with bin/moldau-broker")
    parser.add_argument("--dir", default="build/bench", help="data directories are created here, and deleted")
    return parser.parse_args()


def thread_seconds(pid: int) -> ThreadSeconds:
    return {((task / "comm").read_text().strip(), task.name): int((task / "schedstat").read_text().split()[0]) / 1e9
            for task in Path(f"/proc/{pid}/task").iterdir()}


def measure(cluster: Cluster, args: argparse.Namespace, name: str) -> tuple[list[ThreadSeconds], int]:
    """Returns what the threads of each broker have used, and how many records were consumed meanwhile."""
    program = deps.go_program("thread-load", os.path.join(os.path.dirname(__file__), "thread_load"))
    command = ["timeout", START_SECONDS_MAX + SETTLE_SECONDS + args.seconds, program, "-bootstrap",
               cluster.broker(1).bootstrap, "-name", name, "-partitions", args.partitions, "-clients", args.clients,
               "-rate", args.rate, *WORKLOADS[name][0]]
    load = spawn([str(word) for word in command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def sample() -> tuple[list[ThreadSeconds], int]:
        assert load.stdout
        print(file=load.stdin, flush=True)
        return [thread_seconds(broker.process.pid) for broker in cluster.brokers], int(load.stdout.readline())

    assert load.stdout
    equal(load.stdout.readline(), "start\n", "the load program's first line")
    time.sleep(SETTLE_SECONDS)
    before, consumed_before = sample()
    time.sleep(args.seconds)
    after, consumed_after = sample()
    used = [{thread: seconds - earlier.get(thread, 0) for thread, seconds in later.items()}
            for earlier, later in zip(before, after, strict=True)]
    return used, consumed_after - consumed_before


def report(args: argparse.Namespace, name: str, used: list[ThreadSeconds], records: int) -> bool:
    """Returns whether no thread has taken too many shares."""
    is_even = records > 0
    for number, (threads, role) in enumerate(zip(used, WORKLOADS[name][1], strict=True), 1):
        by_name = {thread: seconds for (thread, _), seconds in threads.items()}
        reactors = [by_name[f"reactor-{index}"] for index in range(args.reactors)]
        share = sum(reactors) / len(reactors)
        other = max(seconds for (thread, _), seconds in threads.items() if not thread.startswith("reactor-"))
        print(ROW.format(name, number, role, f"{records / args.seconds:.0f}", f"{sum(reactors):.2f}",
                         f"{max(reactors) / share:.2f}", f"{reactors[0] / share:.2f}", f"{other / share:.2f}",
                         f"{sum(threads.values()):.2f}"), flush=True)
        if args.verbose:
            print(" ".join(f"{seconds / share:.1f}" for seconds in reactors))
        is_even = is_even and max(*reactors, other) <= SHARES_MAX * share
    return is_even


def run_workload(args: argparse.Namespace, name: str) -> bool:
    binaries, parent = os.path.join(ROOT, args.build, "bin"), os.path.join(ROOT, args.dir)
    settings = {"moldau.reactors": args.reactors, **dict(each.split("=", 1) for each in args.set)}
    os.makedirs(parent, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="threads-", dir=parent) as folder:
        try:
            cluster = Cluster(folder, binaries, controllers=1, settings=settings)
            cluster.start()
            commands = Commands(binaries, cluster.bootstrap)
            commands.run("config", "set", "group", name, "share.auto.offset.reset=earliest")
            return report(args, name, *measure(cluster, args, name))
        finally:
            kill_all()


def main() -> int:
    args = options()
    print(ROW.format("", "", "", "", "reactors,", "busiest", "reactor 0", "other thread", "broker,"))
    print(ROW.format("workload", "broker", "role", "records/s", "CPU s", "shares", "shares", "shares", "CPU s"))
    verdicts = [run_workload(args, name) for name in WORKLOADS if args.only in (None, name)]
    return 0 if all(verdicts) else 1


if __name__ == "__main__":
    sys.exit(main())
