"""What `./dev bench production` prints besides the usual table: Kafka's warm-up, and the table of the manual."""

from collections.abc import Iterable, Mapping
from typing import Any

from bench.production.loads import Figures
from bench.report import number
from bench.workloads import Workload

Row = Mapping[str, Any]  # One result of `report.summarise`.
SIDE_HEADINGS = {"kafka": "Kafka", "moldau": "Moldau", "floor": "Baseline"}


def warm_up_series(workloads: Iterable[Workload], rounds: Mapping[str, list[Figures]]) -> str:
    lines = ["Kafka in each round of its warm-up. If a series still improves at its end, raise --warm-seconds.", ""]
    for workload in workloads:
        for metric in workload.metrics if workload.name in rounds else ():
            series = "; ".join(number(figures[metric.key]) for figures in rounds[workload.name])
            lines.append(f"- {workload.title}, {metric.title} ({metric.unit}): {series}")
    return "\n".join(lines)


def ratio_of(row: Row) -> str:
    """This is the ratio of the two medians beside it, which always lies within the range of the pairs' ratios."""
    if not row["ratio"]:
        return "-"
    ratio = row["moldau"]["median"] / row["kafka"]["median"]
    return f"{ratio:.2f} ({row['ratio']['min']:.2f} to {row['ratio']['max']:.2f})"


def for_manual(rows: list[Row]) -> str:
    sides = [side for side in SIDE_HEADINGS if any(row[side]["values"] for row in rows)]
    headings = ["Workload", "Measurement", *(SIDE_HEADINGS[side] for side in sides),
                "Moldau / Kafka (range of the pairs)"]
    lines = ["| " + " | ".join(headings) + " |", "|" + "---|" * len(headings)]
    for row in rows:
        measurement = f"{row['metric']}/s" if row["unit"] == "1/s" else f"{row['metric']}, {row['unit']}"
        cells = [row["title"][0].upper() + row["title"][1:], measurement,
                 *(number(row[side]["median"]) for side in sides), ratio_of(row)]
        lines.append("| " + " | ".join(cells) + " |")
    return "\n".join(lines)
