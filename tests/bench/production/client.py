"""Runs load programs against one cluster, and reads the cluster's counters around the part that they measure."""

import contextlib
import itertools
import json
import os
import signal
import subprocess
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from bench.production.clusters import REPLICAS, Cluster
from harness.checks import check
from harness.process import die_with_parent, kill_sessions, spawn

Figures = dict[str, Any]

SIZE = 1024
OVERTIME_MAX_S = 300
_topic_numbers = itertools.count(1)


def per_record(figures: Figures) -> Figures:
    records = figures["records"]
    return figures | {"rate": records / figures["seconds"], "cpu_s_per_gb": figures["cpu_s"] / (records * SIZE) * 1e9,
                      "cpu_us_per_record": figures["cpu_s"] / records * 1e6,
                      "switches_per_record": figures["switches"] / records}


@dataclass
class Client:
    """One side of the comparison. Two sides may share a cluster, and differ in `topic_configs`."""

    cluster: Cluster
    program: Path
    topic_configs: Mapping[str, str]
    is_quick: bool
    seconds: float = 0
    profile: Path | None = None  # The measured part of a load leaves a profile of the cluster in this file.
    topics: list[str] = field(default_factory=list)
    backlog: str | None = None  # This topic is kept from one load to the next.

    def new_topic(self, partitions: int) -> str:
        topic = f"load{next(_topic_numbers)}"
        self.cluster.create(topic, partitions, self.topic_configs)
        self.topics.append(topic)
        return topic

    def settle(self) -> None:
        """Frees the disk, and leaves no dirty pages for the kernel to write during the next load."""
        while self.topics:
            self.cluster.delete(self.topics.pop())
        os.sync()
        for volume in self.cluster.site.volumes:
            volume.trim()

    def security(self) -> tuple[str, ...]:
        certificates = self.cluster.site.certificates
        return ("security.protocol=ssl", f"ssl.ca.location={certificates.ca}/ca.crt") if certificates else ()

    def command(self, verb: str, topic: str, settings: Sequence[str], *more: object) -> list[object]:
        return [self.program, verb, "--bootstrap", self.cluster.bootstrap, "--topic", topic, *more,
                *(f"--set={each}" for each in (*self.security(), *settings))]

    def load(self, verb: str, topic: str, settings: Sequence[str], *more: object) -> Figures:
        return self.run(self.command(verb, topic, settings, *more))

    def run(self, command: Sequence[object], at_start: Callable[[], object] = lambda: None) -> Figures:
        """The program prints "measuring", "measured" and its figures. `at_start` runs after the first line."""
        with tempfile.TemporaryFile("w+") as errors:
            process = spawn(["timeout", str(self.seconds + OVERTIME_MAX_S), *map(str, command)], text=True,
                            stdout=subprocess.PIPE, stderr=errors, preexec_fn=die_with_parent)
            try:
                assert process.stdout
                lines = [process.stdout.readline()]
                at_start()
                with self.measuring() as counted:
                    lines.append(process.stdout.readline())
                output, _ = process.stdout.read(), process.wait()
            finally:
                kill_sessions([process])
            errors.seek(0)
            check(process.returncode == 0 and lines == ["measuring\n", "measured\n"],
                  f"{' '.join(map(str, command))} failed or is outdated. Its status is {process.returncode}:\n"
                  f"{errors.read()[-2000:]}{self.cluster.exits()}")
        figures = json.loads(output)
        figures.pop("broker_cpu_s", None)  # The program was given no process to measure.
        return per_record(figures | counted)

    @contextlib.contextmanager
    def measuring(self) -> Iterator[Figures]:
        """Yields figures that have the cluster's CPU time and context switches once the block has ended."""
        figures: Figures = {}
        cpu_s, switches = self.cluster.cpu_seconds(), self.cluster.context_switches()
        profiler = self.profile and spawn(
            ["perf", "record", "-q", "-F", "999", "-g", "-p", ",".join(map(str, self.cluster.pids())), "-o",
             self.profile], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, preexec_fn=die_with_parent)
        yield figures
        figures["cpu_s"] = self.cluster.cpu_seconds() - cpu_s
        figures["switches"] = sum(count - switches.get(thread, 0)
                                  for thread, count in self.cluster.context_switches().items())
        if profiler:
            profiler.send_signal(signal.SIGINT)
            profiler.wait(60)

    @contextlib.contextmanager
    def counting_writes(self) -> Iterator[Figures]:
        """Counts what the block devices do from a sync before the block to a sync after it.

        The block adds a load's figures. Its `lead_in_records` were sent before the measured part, and count as well."""
        figures: Figures = {}
        before = self.cluster.synced_disks()
        yield figures
        after = self.cluster.synced_disks()
        if before and after:
            copies = (figures["records"] + figures["lead_in_records"]) * REPLICAS
            figures["written_per_byte"] = (after.bytes_written - before.bytes_written) / (copies * SIZE)
            figures["iops"] = (after.operations - before.operations) / copies * figures["rate"]
