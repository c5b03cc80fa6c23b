"""The rules that decide when a cluster is warm, and which figures may be compared."""

from collections.abc import Mapping, Sequence
from statistics import median

from bench.production.volume import Limits

SECONDS_MIN, PAIRS_MIN = 30, 3  # These are the defaults, and the least that the manual accepts.
ROUND_SECONDS = 10
WARM_UP_SECONDS_MIN = 300  # A cluster's warm-up lasts this long, because noise can hide a fall over a few rounds.
# A slow cluster gets larger batches from a load on a fixed schedule. Its latency then falls before its CPU time does.
COSTS = {"cpu_us_per_record": "CPU, µs/record", "p50_ms": "p50 latency, ms"}
COMPARED_ROUNDS = 3
WARM_FALL_MAX, PAIRS_FALL_MAX = 0.03, 0.1
MEDIAN_LATENCY_MAX_MS = 100


def is_warm(rounds: Sequence[Mapping[str, float]]) -> bool:
    return all(has_stopped_falling([each[key] for each in rounds]) for key in COSTS if key in rounds[0])


def has_stopped_falling(costs: Sequence[float]) -> bool:
    """The median cost of the last three rounds is less than 3% below that of the three before them."""
    if len(costs) < 2 * COMPARED_ROUNDS:
        return False
    before, last = costs[-2 * COMPARED_ROUNDS:-COMPARED_ROUNDS], costs[-COMPARED_ROUNDS:]
    return median(last) > (1 - WARM_FALL_MAX) * median(before)


def kept_falling(costs: Sequence[float]) -> bool:
    """The cost fell from each pair to the next, and by more than a tenth in all."""
    return list(costs) == sorted(costs, reverse=True) and costs[-1] < (1 - PAIRS_FALL_MAX) * costs[0]


def stayed_warm(rounds: Sequence[Mapping[str, float]], pairs: Sequence[Mapping[str, float]]) -> bool:
    costs = [each["cpu_us_per_record"] for each in pairs if "cpu_us_per_record" in each]
    return bool(rounds) and is_warm(rounds) and not (costs and kept_falling(costs))


def is_sustained(first_p50_ms: float, last_p50_ms: float) -> bool:
    """Takes the median latencies of the first and the last third of a load on a fixed schedule.

    In 30 s, a cluster that takes 0.5% less than is offered falls behind by more than the bound. A saturated cluster
    that keeps up only because waiting records form larger batches also exceeds it."""
    return max(first_p50_ms, last_p50_ms) < MEDIAN_LATENCY_MAX_MS


def meets(limits: Limits, measured: Mapping[str, float]) -> bool:
    """The volume's rates are within 5% of its limits, and a sync takes at most half as long again as its latency."""
    return (abs(measured["iops"] / limits.iops - 1) <= 0.05 and abs(measured["mb_per_s"] / limits.mb_per_s - 1) <= 0.05
            and 1 <= measured["overwrite_sync_ms"] / limits.latency_ms <= 1.5)
