"""Saved results. A folder has one JSON file for each workload, so that runs of the same commit add up."""

import json
import os
import platform
import time
from collections.abc import Iterator, Mapping
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from bench.production import rules
from bench.production.catalog import BY_NAME, KAFKA, MOLDAU, WORKLOADS, Stage
from bench.production.client import Figures
from bench.production.volume import Limits
from harness.checks import check
from harness.process import run
from harness.tree import ROOT

PUBLISHED = Path(__file__).with_name("results")


@dataclass
class Result:
    origin: dict[str, Any]  # See `origin`.
    seconds: float
    warm_up: dict[str, list[Figures]] = field(default_factory=dict)  # These are the rounds of each side.
    pairs: list[dict[str, Figures]] = field(default_factory=list)  # Each has the figures of every side.
    volume: dict[str, Any] | None = None  # It has the `limits`, and what was `measured` on each volume.


Results = Mapping[str, Result]  # The key is the workload's name.


def output_of(*command: object) -> str:
    result = run(command, ok=False)
    return (result.out or result.err).strip()


def origin(binaries: Path, folder: Path) -> dict[str, Any]:
    """Describes the source tree, the programs and the machine. `folder` is where the clusters keep their data."""
    processors = [line.split(":")[1].strip() for line in Path("/proc/cpuinfo").read_text().splitlines()
                  if line.startswith("model name")]
    file_system, device = output_of("findmnt", "-no", "FSTYPE,SOURCE", "-T", folder).split()[-2:]
    if file_system == "ext4" and not list(Path("/proc/fs/jbd2").glob(f"{Path(device).name}-*")):
        file_system += " without a journal"
    return {
        "commit": output_of("git", "-C", ROOT, "rev-parse", "HEAD"),
        "dirty": bool(output_of("git", "-C", ROOT, "status", "--porcelain")),
        "date": time.strftime("%Y-%m-%d"),
        "machine": {"processor": processors[0] if processors else platform.machine(), "cores": os.cpu_count(),
                    "memory_gib": round(os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30),
                    "kernel": platform.release().split("-")[0], "file_system": file_system,
                    "dirty_expire_s": int(Path("/proc/sys/vm/dirty_expire_centisecs").read_text()) // 100},
        "versions": {"moldau": output_of(binaries / "moldau", "--version"),
                     "librdkafka": output_of("pkg-config", "--modversion", "rdkafka"),
                     "openssl": output_of("pkg-config", "--modversion", "openssl")},
    }


def load(folder: Path) -> dict[str, Result]:
    paths = {workload.name: folder / f"{workload.name}.json" for workload in WORKLOADS}
    return {name: Result(**json.loads(path.read_text())) for name, path in paths.items() if path.exists()}


def save(folder: Path, name: str, result: Result) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    partial = folder / f"{name}.partial"
    partial.write_text(json.dumps(asdict(result), indent=1) + "\n")
    partial.replace(folder / f"{name}.json")


def check_one_origin(origins: list[dict[str, Any]]) -> None:
    for key in ("commit", "machine", "against"):
        values = {json.dumps(each.get(key), sort_keys=True) for each in origins}
        check(len(values) <= 1, f"these results cannot be mixed, because they differ in `{key}`: "
                                + ", ".join(sorted(values)))


def flaws(name: str, result: Result) -> Iterator[str]:
    """Yields the reasons why the manual may not show a result."""
    stage = BY_NAME[name].stage
    if result.origin["dirty"]:
        yield "the tree had uncommitted changes"
    if f"commit {result.origin['commit'][:7]}" not in result.origin["versions"]["moldau"]:
        yield "the programs were built from another commit"
    if result.origin.get("against"):
        yield "another build was in Kafka's place"
    if len(result.pairs) < (1 if stage == Stage.LAST else rules.PAIRS_MIN):
        yield f"it has fewer than {rules.PAIRS_MIN} pairs"
    measured = [figures["seconds"] for pair in result.pairs for figures in pair.values() if stage == Stage.WARM]
    if round(min([result.seconds, *measured])) < rules.SECONDS_MIN:
        yield f"a measurement lasted less than {rules.SECONDS_MIN} s"
    if any(KAFKA not in pair or MOLDAU not in pair for pair in result.pairs):
        yield "it does not have both Kafka and Moldau"
    elif stage == Stage.WARM and not rules.stayed_warm(result.warm_up.get(KAFKA, []),
                                                       [pair[KAFKA] for pair in result.pairs]):
        yield "Kafka was not warm"
    if result.volume and not all(rules.meets(Limits(**result.volume["limits"]), each)
                                 for each in result.volume["measured"]):
        yield "a volume did not have its limits"


def check_publishable(results: Results) -> None:
    check_one_origin([result.origin for result in results.values()])
    problems = [f"{name}: {flaw}" for name, result in results.items() for flaw in flaws(name, result)]
    problems += [f"{each.name}: it is missing" for each in WORKLOADS if each.is_default and each.name not in results]
    check(not problems, "\n".join(["the manual cannot show these results:", *problems]))
