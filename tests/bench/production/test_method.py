"""Tests the rules, tables and saved results of `./dev bench production` on made-up figures. tests/docs runs them."""

import random
import struct
import tempfile
from pathlib import Path

from bench.production import clusters, results, rules, tables
from bench.production.catalog import BY_NAME, KAFKA, MOLDAU, P99, WORKLOADS
from bench.production.results import Result
from bench.production.volume import Limits
from harness import wire
from harness.checks import Failed, check, equal

ORIGIN = {"commit": "a" * 40, "dirty": False, "page_cache": "cgroup v1",
          "machine": {"processor": "P", "cores": 2, "memory_gib": 1, "kernel": "6", "file_system": "xfs",
                      "dirty_expire_s": 30},
          "versions": {"moldau": "moldau 1 (commit aaaaaaa)", "librdkafka": "2", "openssl": "3"}}
VOLUME = {"iops": 3010, "mb_per_s": 126, "overwrite_sync_ms": 1.1, "append_sync_ms": 3.3}
COST = "cpu_us_per_record"


def result_of(key, kafka, moldau, **more):
    pairs = [{KAFKA: {key: theirs, "seconds": 30}, MOLDAU: {key: ours, "seconds": 30}}
             for theirs, ours in zip(kafka, moldau, strict=True)]
    return Result(**{"origin": ORIGIN, "seconds": 30, "pairs": pairs, **more})


def complete():
    return {each.name: result_of(each.metrics[-1].key, [2, 2, 2], [1, 1, 1], warm_up={KAFKA: [{COST: 2}] * 6})
            for each in WORKLOADS if each.is_default}


def refusal(action):
    try:
        action()
    except Failed as failure:
        return str(failure)
    return ""


def test_only_a_warm_kafka_is_published():
    warm = {KAFKA: [{COST: 9}] * 6}
    for result, want in [(result_of(COST, [9, 9, 9], [1, 1, 1], warm_up=warm), []),
                         (result_of(COST, [9, 9, 9], [1, 1, 1], warm_up={KAFKA: [{COST: 9}]}), ["Kafka was not warm"]),
                         (result_of(COST, [9, 6, 3], [1, 1, 1], warm_up=warm), ["Kafka was not warm"]),
                         (Result(ORIGIN, 30, pairs=[{MOLDAU: {"seconds": 30}}] * 3),
                          ["it does not have both Kafka and Moldau"])]:
        equal(list(results.flaws("bulk", result)), want, "the flaws")


def test_a_cost_is_warm_when_it_has_stopped_falling():
    for costs, want in [([9] * 5, False), ([9] * 6, True), ([100 * 0.98**n for n in range(30)], False),
                        ([90, 50, 40, 30, 30, 30], False), ([90, 50, 31, 30, 30, 30, 29.5, 30], True),
                        ([50, 48, 46, 44, 90, 40], False)]:
        equal(rules.has_stopped_falling(costs), want, f"whether {costs} has stopped falling")


def test_falling_latency_prolongs_the_warm_up():
    check(rules.is_warm([{"cpu_us_per_record": 5, "p50_ms": 2}] * 6), "level costs are not warm")
    check(not rules.is_warm([{"cpu_us_per_record": 5, "p50_ms": 9 - n} for n in range(6)]), "latency is ignored")


def test_the_report_says_when_kafka_was_not_warm():
    for rounds, pairs, want in [([9, 8], [8, 8, 8], "not warm"), ([8] * 6, [8, 7, 6], "fell further in the pairs"),
                                ([8] * 6, [8, 9, 7], "warm"), ([8] * 6, [8], "warm")]:
        warm_up = {KAFKA: [{"cpu_us_per_record": cost} for cost in rounds]}
        result = result_of("cpu_us_per_record", pairs, pairs, warm_up=warm_up)
        equal(tables.warm_up({"bulk": result})[1][-1], want, f"the state after {rounds} and {pairs}")


def test_a_backlog_is_not_sustained():
    equal([rules.is_sustained(*medians) for medians in [(5, 6), (25, 125), (600, 570), (300, 5)]],
          [True, False, False, False], "the verdicts")


def test_one_pair_that_was_not_sustained_removes_the_ratio():
    for side, want in [(KAFKA, ["2 (not sustained)", "1", "", "ratio ≤ 1: no ratio"]),
                       (MOLDAU, ["2", "1 (not sustained)", "", "ratio ≤ 1: missed"])]:
        result = result_of("p99_ms", [2, 2, 2], [1, 1, 1])
        result.pairs[1][side]["sustained"] = False
        equal(tables.comparison({"cloud-keyed": result}, KAFKA)[1][2:], want, f"the row when {side} fell behind")


def test_the_ratio_of_medians_lies_in_the_range_of_the_pairs():
    chance = random.Random(1)
    for count in [*range(1, 8)] * 100:
        kafka, moldau = ([chance.uniform(0.1, 10) for _ in range(count)] for _ in range(2))
        middle, least, greatest = tables.ratio(result_of("p99_ms", kafka, moldau), KAFKA, P99)
        check(least <= middle <= greatest, f"{middle} is not between {least} and {greatest}")


def test_targets_are_judged_in_their_direction():
    for name, index, ours, want in [("bulk", 0, 3, "ratio ≤ 0.33: met"), ("bulk", 0, 12, "ratio ≤ 0.33: missed"),
                                    ("bulk", 1, 17, "ratio ≥ 1.6: met"), ("bulk", 1, 9, "ratio ≥ 1.6: missed"),
                                    ("memory", 0, 25, "Moldau ≤ 20: missed")]:
        metric = BY_NAME[name].metrics[index]
        equal(tables.target_cell(result_of(metric.key, [10], [ours]), metric), want, f"the target of {metric.key}")


def test_the_manual_takes_only_complete_results_of_one_commit():
    equal(refusal(lambda: results.check_publishable(complete())), "", "the refusal of good results")
    slow = {"limits": Limits()._asdict(), "measured": [VOLUME, VOLUME | {"iops": 2000}]}
    cut_short = [{MOLDAU: {"seconds": 12}}] * 3
    for change, want in [({"origin": ORIGIN | {"commit": "b" * 40}}, "differ in `commit`"),
                         ({"origin": ORIGIN | {"dirty": True}}, "uncommitted"),
                         ({"origin": ORIGIN | {"versions": {"moldau": "1 (commit bbbbbbb)"}}}, "another commit"),
                         ({"seconds": 2}, "less than 30 s"), ({"pairs": cut_short}, "less than 30 s"),
                         ({"pairs": []}, "fewer than 3"), ({"volume": slow}, "its limits")]:
        saved = complete() | {"bulk": result_of("rate", [1] * 3, [1] * 3, **change)}
        check(want in refusal(lambda saved=saved: results.check_publishable(saved)), f"{change} is accepted")
    check("tail: it is missing" in refusal(lambda: results.check_publishable({"bulk": complete()["bulk"]})),
          "a workload may be left out")


def test_saved_results_are_read_back():
    saved = complete()
    with tempfile.TemporaryDirectory() as folder:
        for name, result in saved.items():
            results.save(Path(folder), name, result)
        equal(results.load(Path(folder)), saved, "the results")


def test_metadata_gives_leaders_and_the_size_of_the_isr():
    def numbers(*values):
        return wire.array([struct.pack(">i", value) for value in values])

    broker = struct.pack(">i", 1) + wire.string("host") + struct.pack(">i", 9092) + wire.string(None)
    partitions = [struct.pack(">hii", 0, index, 3 - index) + numbers(1, 2, 3) + numbers(*in_sync)
                  for index, in_sync in enumerate([(1, 2, 3), (2, 3)])]
    topic = struct.pack(">h", 0) + wire.string("t") + b"\0" + wire.array(partitions)
    equal(clusters.partitions_in(wire.array([broker]) + struct.pack(">i", 1) + wire.array([topic])),
          [(3, 3), (2, 2)], "the partitions")
