"""Turns results into the Markdown of the manual and the README."""

import re
from collections.abc import Iterator, Sequence
from statistics import median

from bench.production import rules
from bench.production.catalog import FLOOR, FLUSH, KAFKA, MOLDAU, WORKLOADS, Metric, Workload
from bench.production.results import Result, Results
from bench.report import number
from harness.checks import check

PEERS = {KAFKA: "Kafka", FLUSH: "Kafka with `flush.messages=1`", FLOOR: "Baseline"}
IN_MANUAL = re.compile(r"(?<=<!-- Start of the generated results -->\n).*(?=<!-- End of the generated results -->)",
                       re.S)
IN_README = re.compile(r"^\| Workload \| Measurement \|.*\n(?:\|.*\n)+", re.M)


def markdown(rows: Sequence[Sequence[str]], is_aligned: bool = False) -> str:
    """The first row has the headings. A table without other rows is left out."""
    widths = [max(map(len, column)) if is_aligned else 0 for column in zip(*rows, strict=True)]
    lines = ["| " + " | ".join(map(str.ljust, row, widths)) + " |\n" for row in rows]
    lines.insert(1, "|" + "".join("-" * max(3, width + 2) + "|" for width in widths) + "\n")
    return "".join(lines) if len(rows) > 1 else ""


def in_order(results: Results) -> list[tuple[Workload, Result]]:
    return [(workload, results[workload.name]) for workload in WORKLOADS if workload.name in results]


def series(result: Result, side: str, key: str) -> list[float]:
    return [pair[side][key] for pair in result.pairs if key in pair.get(side, {})]


def kept_up(result: Result, side: str) -> bool:
    return all(series(result, side, "sustained"))


def cell(result: Result, side: str, metric: Metric) -> str:
    values = series(result, side, metric.key)
    return number(median(values)) + ("" if kept_up(result, side) else " (not sustained)") if values else ""


def ratio(result: Result, peer: str, metric: Metric) -> tuple[float, float, float] | None:
    """Returns the ratio of the medians, and the least and the greatest ratio of a pair, between which it lies."""
    ours, theirs = series(result, MOLDAU, metric.key), series(result, peer, metric.key)
    if not (ours and len(ours) == len(theirs) and all(theirs) and kept_up(result, MOLDAU) and kept_up(result, peer)):
        return None
    of_pairs = [a / b for a, b in zip(ours, theirs, strict=True)]
    return median(ours) / median(theirs), min(of_pairs), max(of_pairs)


def ratio_cell(result: Result, peer: str, metric: Metric) -> str:
    if not (ratios := ratio(result, peer, metric)):
        return ""
    digits = 3 if ratios[1] < 0.1 else 2 if ratios[1] < 10 else 1
    return "{} ({} to {})".format(*(f"{each:.{digits}f}" for each in ratios))


def target_cell(result: Result, metric: Metric) -> str:
    if metric.target is None:
        return ""
    goal = f"{'Moldau' if metric.is_absolute else 'ratio'} {'≥' if metric.more_is_better else '≤'} {metric.target:g}"
    if not kept_up(result, MOLDAU):
        return f"{goal}: missed"
    judged = series(result, MOLDAU, metric.key) if metric.is_absolute else (ratio(result, KAFKA, metric) or ())[:1]
    if not judged:
        return goal if kept_up(result, KAFKA) else f"{goal}: no ratio"
    is_met = median(judged) >= metric.target if metric.more_is_better else median(judged) <= metric.target
    return f"{goal}: {'met' if is_met else 'missed'}"


def comparison(results: Results, peer: str, only_headlines: bool = False) -> list[list[str]]:
    is_against = peer == KAFKA and any(result.origin.get("against") for result in results.values())
    has_targets = peer == KAFKA and not is_against and not only_headlines
    name = "Other build" if is_against else PEERS[peer]
    rows = [["Workload", "Measurement", name, "Moldau", f"Moldau / {name.split(' with ')[0]} (range of the pairs)",
             "Target"]]
    for workload, result in in_order(results):
        for metric in workload.metrics:
            theirs, ours = cell(result, peer, metric), cell(result, MOLDAU, metric)
            if (theirs or (ours and peer == KAFKA)) and (metric.is_headline or not only_headlines):
                rows.append([workload.title, metric.title, theirs, ours, ratio_cell(result, peer, metric),
                             target_cell(result, metric)])
    return rows if has_targets else [row[:-1] for row in rows]


def warm_up(results: Results) -> list[list[str]]:
    rows = [["Workload", "Kafka's cost", "In each round of the warm-up", "In each pair", "State"]]
    for workload, result in in_order(results):
        rounds = [] if result.origin.get("against") else result.warm_up.get(KAFKA, [])
        for key in (key for key in rules.COSTS if rounds and key in rounds[0]):
            before, during = [each[key] for each in rounds], series(result, KAFKA, key)
            state = ("not warm" if not rules.has_stopped_falling(before)
                     else "fell further in the pairs" if during and rules.kept_falling(during) else "warm")
            rows.append([workload.title, rules.COSTS[key], "; ".join(map(number, before)),
                         "; ".join(map(number, during)), state])
    return rows


def volumes(results: Results) -> list[list[str]]:
    keys = {"iops": "Measured IOPS", "mb_per_s": "Measured MB/s", "overwrite_sync_ms": "Overwrite and sync, ms",
            "append_sync_ms": "Append and sync, ms"}
    rows = {}
    for volume in filter(None, (result.volume for _, result in in_order(results))):
        name = "{iops:,g} IOPS, {mb_per_s:g} MB/s, {latency_ms:g} ms".format(**volume["limits"])
        rows[name] = [name, *(number(median(each[key] for each in volume["measured"])) for key in keys)]
    return [["Volume", *keys.values()], *rows.values()]


def description(results: Results) -> Iterator[str]:
    origins = [result.origin for _, result in in_order(results)]
    origin = origins[0]
    versions = {key: value for each in origins for key, value in each["versions"].items()}
    pairs = sorted({len(result.pairs) for name, result in results.items() if name != "idle"} or {1})
    yield (f"The figures are from commit `{origin['commit'][:8]}`{' with changes' if origin['dirty'] else ''}, and are "
           f"medians of {' or '.join(map(str, pairs))} pairs.")
    yield ("The machine had {cores} {processor} cores, which the clients shared, {memory_gib} GiB of memory, Linux "
           "{kernel} and {file_system}.".format(**origin["machine"]))
    yield f"Its kernel let pages stay dirty for {origin['machine']['dirty_expire_s']} s."
    yield f"The client was librdkafka {versions['librdkafka']}, and Moldau used OpenSSL {versions['openssl']}."
    if "kafka" in versions:
        yield f"Kafka {versions['kafka']} ran on Java {versions['java']}."
    if origin["page_cache"] == "none":
        yield "The brokers had no memory cgroups."


def report(results: Results, is_aligned: bool = False) -> str:
    if not results:
        return "No results are saved.\n"
    tables = [*(comparison(results, peer) for peer in PEERS), warm_up(results), volumes(results)]
    parts = ["\n".join(description(results)) + "\n", *(markdown(rows, is_aligned) for rows in tables)]
    return "\n".join(filter(None, parts))


def replaced(page: str, pattern: re.Pattern[str], text: str) -> str:
    page, count = pattern.subn(lambda _: text, page)
    check(count == 1, f"the page has {count} places for the results, instead of one: {pattern.pattern}")
    return page


def manual(page: str, results: Results) -> str:
    return replaced(page, IN_MANUAL, f"\n{report(results)}\n")


def readme(page: str, results: Results) -> str:
    return replaced(page, IN_README, markdown(comparison(results, KAFKA, only_headlines=True))) if results else page


PAGES = {"docs/reference/benchmarks.md": manual, "README.md": readme}
