"""One group of clusters from its start to its end: the warm-up, and the alternating pairs."""

import argparse
import contextlib
import json
import os
import sys
import time
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from bench import pages
from bench.production import clusters, rules, volume
from bench.production.catalog import FLOOR, FLUSH, KAFKA, MOLDAU, Stage, Workload
from bench.production.client import Client, Figures
from bench.production.results import Result, save
from harness.checks import check
from harness.tree import ROOT


def say(text: str) -> None:
    print(f"bench: {time.strftime('%H:%M:%S')} {text}", file=sys.stderr, flush=True)


def rounded(figures: Figures) -> Figures:
    return {key: float(f"{value:.5g}") if isinstance(value, float) else value for key, value in figures.items()}


class Group:
    """`work` has the sides of each workload. The results are saved after each pair."""

    def __init__(self, args: argparse.Namespace, work: Mapping[Workload, list[str]], origin: dict[str, Any]) -> None:
        self.args, self.work = args, work
        self.results = {workload: Result(origin, args.seconds) for workload in work}
        self.clients: dict[str, Client] = {}
        self.volumes: list[volume.Volume] = []

    def run(self, name: str, folder: Path, control: pages.Control) -> None:
        with contextlib.ExitStack() as stack:
            if name == "cloud":
                self.mount_volumes(stack, folder)
            certificates = clusters.Certificates(folder / "certificates") if name == "tls" else None
            self.start_clusters(stack, folder, clusters.Site(control, certificates, self.volumes))
            for stage in Stage:
                workloads = [workload for workload in self.work if workload.stage == stage]
                for side in self.clients if stage == Stage.WARM else ():
                    self.warm_up(side, [workload for workload in workloads if side in self.work[workload]])
                for pair in range(1 if stage == Stage.LAST else self.args.pairs):
                    for workload in workloads:
                        self.measure(pair, workload)

    def program(self, name: str) -> Path:
        """The benchmark's own programs must fit this script, so those of this tree come first."""
        own = ROOT / "build/release/bin" / name
        return Path(own if own.exists() else self.args.bin / name)

    def mount_volumes(self, stack: contextlib.ExitStack, folder: Path) -> None:
        for number in range(1, clusters.REPLICAS + 1):
            self.volumes.append(volume.Volume(folder / f"volume-{number}", self.program("bench_volume")))
            stack.callback(self.volumes[-1].close)
        for limits in dict.fromkeys(workload.limits for workload in self.work if workload.limits):
            for each in self.volumes:
                each.limit(limits)
            with ThreadPoolExecutor(len(self.volumes)) as pool:
                measured = [*map(rounded, pool.map(volume.measure, [each.folder for each in self.volumes]))]
            for figures in measured:
                say(f"a volume {'has' if rules.meets(limits, figures) else 'DOES NOT HAVE'} {limits}: {figures}")
            for workload, result in self.results.items():
                if workload.limits == limits:
                    result.volume = {"limits": limits._asdict(), "measured": measured}

    def is_jvm(self, side: str) -> bool:
        return side == KAFKA and not self.args.against

    def make(self, side: str, folder: Path, site: clusters.Site) -> clusters.Cluster:
        if side == FLOOR:
            return clusters.Floor(folder, site, self.program("bench_floor"))
        if self.is_jvm(side):
            return clusters.Kafka(folder, site)
        return clusters.Moldau(folder, site, self.args.bin if side == MOLDAU else self.args.against)

    def start_clusters(self, stack: contextlib.ExitStack, folder: Path, site: clusters.Site) -> None:
        started: dict[str, clusters.Cluster] = {}
        for side in dict.fromkeys(side for sides in self.work.values() for side in sides):
            owner = KAFKA if side == FLUSH else side
            if owner not in started:
                started[owner] = self.make(owner, folder / owner, site)
                stack.callback(started[owner].end)
                started[owner].start()
            configs = {"flush.messages": "1"} if side == FLUSH else {}
            self.clients[side] = Client(started[owner], self.program("bench_load"), configs, self.args.quick)
        os.sync()

    def run_once(self, side: str, workload: Workload, label: str, seconds: float, profile: Path | None) -> Figures:
        """The other clusters stay up without load, because stopping their processes would expire their sessions."""
        client = self.clients[side]
        client.seconds, client.profile = seconds, profile
        for each in self.volumes:
            each.limit(workload.limits or volume.Limits())
        others = {each.cluster for each in self.clients.values()} - {client.cluster}
        before = sum(cluster.cpu_seconds() for cluster in others)
        figures = workload.run(client)
        figures = rounded(figures | {"idle_clusters_cpu_s": sum(each.cpu_seconds() for each in others) - before})
        say(f"{label}: {side} {workload.name}: {json.dumps(figures)}")
        if workload.stage != Stage.LAST:
            check(not client.cluster.exits(), client.cluster.exits())
        client.settle()
        return figures

    def warm_up(self, side: str, workloads: list[Workload]) -> None:
        """The workloads take turns, as they do in the pairs, so that the JVMs compile code that suits them all."""
        seconds, began = min(self.args.seconds, rules.ROUND_SECONDS), time.monotonic()

        def needs_another_round(workload: Workload) -> bool:
            rounds = self.results[workload].warm_up.setdefault(side, [])
            if not rounds or not self.is_jvm(side) or len(rounds) * seconds >= self.args.warm_seconds:
                return not rounds
            return time.monotonic() - began < rules.WARM_UP_SECONDS_MIN or not rules.is_warm(rounds)

        while workloads := list(filter(needs_another_round, workloads)):
            for workload in workloads:
                rounds = self.results[workload].warm_up[side]
                rounds.append(self.run_once(side, workload, f"warm-up {len(rounds) + 1}", seconds, None))

    def measure(self, pair: int, workload: Workload) -> None:
        """Keeps only whole pairs, so that the medians and the range of an interrupted run describe the same loads."""
        measured = {}
        for side in self.work[workload][::-1 if pair % 2 else 1]:
            profile = self.args.perf and self.args.perf / f"{side}-{pair}" / f"{workload.name}.data"
            if profile:
                profile.parent.mkdir(parents=True, exist_ok=True)
            measured[side] = self.run_once(side, workload, f"pair {pair + 1}", self.args.seconds, profile)
        self.results[workload].pairs.append(measured)
        save(self.args.save, workload.name, self.results[workload])
