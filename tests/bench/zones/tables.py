"""Turns the results of the scenarios into two tables in Markdown: the targets, and each scenario's figures."""

from collections.abc import Callable, Iterable, Iterator, Mapping

from bench.report import number
from bench.zones.network import ROLES
from bench.zones.scenarios import SCENARIOS, Result

MONTH_SECONDS = 30 * 86400
# These are the prices of AWS in dollars. A listing costs as much as a PUT, and a DELETE is free.
BYTE_PRICE, PUT_PRICE, GET_PRICE = 0.02 / 1e9, 5 / 1e6, 0.40 / 1e6
# Beyond this median, writes queue up, and fewer bytes are on the network than were due.
SUSTAINED_SECONDS_MAX = 1


def crossings(result: Result, roles: Iterable[str] = ROLES) -> float:
    return sum(result.counts[role] for role in roles) / result.produced_size


def latency_ms(result: Result, quantile: float) -> float:
    return 1000 * result.latencies[int(quantile * (len(result.latencies) - 1))]


def cpu_per_gb(result: Result) -> float:
    return result.counts["cpu"] / result.produced_size * 1e9


def figures(result: Result, is_kafka: bool) -> Iterator[tuple[str, float]]:
    def per_second(*names: str) -> float:
        return sum(result.counts[name] for name in names) / result.counts["seconds"]

    yield "Produced, MB/s", result.produced_size / result.counts["seconds"] / 1e6
    yield "Bytes between zones per produced byte", crossings(result)
    yield from ((f"The part of {role}", crossings(result, [role])) for role in ROLES)
    yield "Traffic between zones, $ a month", per_second(*ROLES) * MONTH_SECONDS * BYTE_PRICE
    if is_kafka:
        return
    puts, gets = per_second("PUT", "POST", "LIST"), per_second("GET", "HEAD")
    yield "PUT and LIST requests a second", puts
    yield "GET requests a second", gets
    yield "Requests, $ a month", (puts * PUT_PRICE + gets * GET_PRICE) * MONTH_SECONDS
    yield "p50 of acknowledgements, ms", latency_ms(result, 0.5)
    yield "p99 of acknowledgements, ms", latency_ms(result, 0.99)
    yield "CPU of the brokers, s/GB", cpu_per_gb(result)
    for route, size in result.routes.most_common():
        yield f"Route `{route}` as the brokers count it, %", 100 * size / result.routes.total()


# A target has a title, its limit, the scenarios that it needs, and a function of their results.
TARGETS: list[tuple[str, float, list[str], Callable[..., float]]] = [
    ("Bytes between zones per produced byte, consumers with a zone", 2.75, ["direct"], crossings),
    ("The same through the bucket", 0.75, ["bucket"], crossings),
    ("The same with producers in the leaders' zone", 0.1, ["local"], crossings),
    ("p99 of acknowledgements through the bucket, ms", 400, ["bucket"], lambda result: latency_ms(result, 0.99)),
    ("The bucket is killed: failed writes", 0, ["killed"], lambda result: result.failed_count),
    ("The bucket is killed: longest wait of a write, s", 2, ["killed"], lambda result: result.latencies[-1]),
    ("CPU of the brokers per GB, relative to direct replication", 1.5, ["bucket", "direct"],
     lambda bucket, direct: cpu_per_gb(bucket) / cpu_per_gb(direct)),
]


def table(headings: list[str], rows: Iterable[list[str]]) -> str:
    lines = ["| " + " | ".join(row) + " |" for row in (headings, *rows)]
    return "\n".join([lines[0], "|" + "---|" * len(headings), *lines[1:]])


def is_sustained(result: Result) -> bool:
    return latency_ms(result, 0.5) <= 1000 * SUSTAINED_SECONDS_MAX


def targets(results: Mapping[str, Result]) -> str:
    rows = []
    for title, limit, names, compute in TARGETS:
        if results.keys() >= set(names):
            used = [results[name] for name in names]
            value = compute(*used)
            verdict = "not sustained" if not all(map(is_sustained, used)) else "met" if value <= limit else "missed"
            rows.append([title, number(value), f"≤ {limit:g}: {verdict}"])
    return table(["Measurement", "Moldau", "Target"], rows)


def details(results: Mapping[str, Result]) -> str:
    columns = [dict(figures(result, SCENARIOS[name].is_kafka)) for name, result in results.items()]
    headings = [f"`{name}`" + ("" if is_sustained(result) else " (not sustained)") for name, result in results.items()]
    titles = dict.fromkeys(title for column in columns for title in column)
    rows = ([title, *(number(column.get(title)) for column in columns)] for title in titles)
    return table(["Measurement", *headings], rows)
