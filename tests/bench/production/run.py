#!/usr/bin/env python3
"""Compares Moldau with a warm Apache Kafka as they are deployed: three replicas, idempotent producers and acks=all.

A whole run takes more than an hour. All load goes to processes that this script starts on 127.0.0.1.
docs/reference/benchmarks.md has the method."""

import argparse
import re
import shutil
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from bench import pages
from bench.production import results, rules, tables, volume
from bench.production.catalog import BY_NAME, FLOOR, FLUSH, GROUPS, KAFKA, SIDES, WORKLOADS, Stage, Workload
from bench.production.group import Group, say
from harness import deps
from harness.checks import Failed
from harness.suite import exit_on_sigterm
from harness.tree import ROOT

SCRATCH = ROOT / "build/bench"


def options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench production", description=__doc__)
    add = parser.add_argument
    add("--only", default=",".join(each.name for each in WORKLOADS if each.is_default),
        help="workloads, with commas (default: %(default)s; there are also "
             + ", ".join(each.name for each in WORKLOADS if not each.is_default) + ")")
    add("--group", choices=GROUPS, action="append", help="run only the workloads of these clusters; may be repeated")
    add("--side", choices=SIDES, action="append", help="measure this side; may be repeated (default: all but floor)")
    add("--pairs", type=int, help=f"how often each side is measured (default: {rules.PAIRS_MIN})")
    add("--seconds", type=float, help=f"the length of each measurement (default: {rules.SECONDS_MIN})")
    add("--warm-seconds", type=float, help="the longest warm-up of each workload on Kafka (default: 300)")
    add("--quick", action="store_true", help="only show that it works: one pair of 2 s after one round of warm-up")
    add("--bin", type=Path, default=ROOT / "build/release/bin", help="the directory of Moldau's programs")
    add("--against", type=Path, metavar="DIR", help="another build of Moldau, in Kafka's place")
    add("--perf", type=Path, metavar="DIR", help="write a profile of each load into this directory")
    add("--markdown", action="store_true", help="print the tables without padding, as the manual has them")
    add("--save", type=Path, metavar="DIR", default=SCRATCH / "results" / time.strftime("%Y-%m-%d-%H%M%S"),
        help="where the results go; workloads that are complete there are skipped (default: a new directory)")
    add("--publish", type=Path, metavar="DIR",
        help="measure nothing, and put these saved results into the repository, the manual and the README")
    args = parser.parse_args()
    for name, usual, quick in (("pairs", rules.PAIRS_MIN, 1), ("seconds", rules.SECONDS_MIN, 2),
                               ("warm_seconds", 300, 0)):
        if getattr(args, name) is None:
            setattr(args, name, quick if args.quick else usual)
    if args.pairs < 1 or args.seconds <= 0:
        parser.error("--pairs and --seconds must be positive")
    args.only = args.only.split(",")
    if unknown := set(args.only) - set(BY_NAME):
        parser.error(f"--only: there is no workload {', '.join(sorted(unknown))}")
    if args.against and FLUSH in (args.side or ()):
        parser.error(f"--against replaces Kafka, so there is no side {FLUSH}")
    args.side = args.side or [side for side in SIDES if side != FLOOR and not (args.against and side == FLUSH)]
    return args


def origin_of(args: argparse.Namespace, control: pages.Control) -> dict[str, Any]:
    origin = results.origin(args.bin, SCRATCH)
    origin["page_cache"] = control.kind
    if args.against:
        origin["against"] = str(args.against)
    elif {KAFKA, FLUSH} & set(args.side):
        jar = next(Path(deps.kafka_lib(False)).glob("kafka-clients-*.jar"))
        origin["versions"] |= {"kafka": jar.stem.removeprefix("kafka-clients-"),
                               "java": re.findall(r"\d[\d.]*", results.output_of("java", "--version"))[0]}
    return origin


def work_left(args: argparse.Namespace, group: str, saved: results.Results) -> dict[Workload, list[str]]:
    work = {}
    for workload in WORKLOADS:
        sides = [side for side in workload.sides if side in args.side]
        if workload.group != group or workload.name not in args.only or not sides:
            continue
        result, pairs = saved.get(workload.name), 1 if workload.stage == Stage.LAST else args.pairs
        if result and len(result.pairs) >= pairs and result.seconds >= args.seconds and {*sides} <= {*result.pairs[0]}:
            say(f"{workload.name} is already in {args.save}")
        else:
            work[workload] = sides
    return work


def measure(args: argparse.Namespace) -> int:
    SCRATCH.mkdir(parents=True, exist_ok=True)
    control, saved, status = pages.Control(), results.load(args.save), 0
    origin = origin_of(args, control)
    results.check_one_origin([origin, *(result.origin for result in saved.values())])
    for group in args.group or GROUPS:
        if not (work := work_left(args, group, saved)):
            continue
        if group == "cloud" and (reason := volume.why_unavailable()):
            say(f"the workloads on cloud volumes are skipped: {reason}")
            continue
        try:
            with tempfile.TemporaryDirectory(dir=SCRATCH) as folder:
                Group(args, work, origin).run(group, Path(folder), control)
        except Failed as error:
            say(f"the group {group} failed: {error}")
            status = 1
        except KeyboardInterrupt:
            say("interrupted")
            status = 1
            break
    print(tables.report(results.load(args.save), is_aligned=not args.markdown), end="")
    say(f"the results are in {args.save}")
    return status


def publish(folder: Path) -> int:
    saved = results.load(folder)
    results.check_publishable(saved)
    texts = {ROOT / name: fill((ROOT / name).read_text(), saved) for name, fill in tables.PAGES.items()}
    shutil.rmtree(results.PUBLISHED, ignore_errors=True)
    for name, result in saved.items():
        results.save(results.PUBLISHED, name, result)
    for path, text in texts.items():
        path.write_text(text)
    say(f"{results.PUBLISHED}, {' and '.join(tables.PAGES)} have the results. Check the text around the tables.")
    return 0


def main() -> int:
    args = options()
    exit_on_sigterm()
    try:
        return publish(args.publish) if args.publish else measure(args)
    except Failed as error:
        say(str(error))
        return 1


if __name__ == "__main__":
    sys.exit(main())
