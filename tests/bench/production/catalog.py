"""The workloads of `./dev bench production`, with the figures that the tables show and their targets."""

import enum
import functools
from collections.abc import Callable
from dataclasses import dataclass, replace

from bench.production import loads
from bench.production.client import Client, Figures
from bench.production.volume import Limits

GROUPS = ("tls", "plaintext", "cloud")  # Each starts clusters of its own.
KAFKA, MOLDAU, FLUSH, FLOOR = SIDES = ("kafka", "moldau", "kafka-flush", "floor")
# Two cores may be too few to keep three full volumes busy.
# Lowering both limits keeps the size that each write must have.
FULL_VOLUME, SMALL_VOLUME = Limits(), Limits(iops=1200, mb_per_s=50)


class Stage(enum.Enum):
    FRESH = enum.auto()  # This is before any load.
    WARM = enum.auto()
    FAILOVER = enum.auto()  # A restart leaves a JVM cold.
    LAST = enum.auto()  # The workload runs once, and ends the cluster.


@dataclass(frozen=True)
class Metric:
    key: str
    title: str
    target: float | None = None  # It applies to the ratio to Kafka, or with `is_absolute` to Moldau's figure.
    is_absolute: bool = False
    more_is_better: bool = False
    is_headline: bool = False  # The README shows it.


@dataclass(frozen=True)
class Workload:
    name: str
    title: str
    run: Callable[[Client], Figures]
    metrics: tuple[Metric, ...]
    group: str = "tls"
    stage: Stage = Stage.WARM
    sides: tuple[str, ...] = (KAFKA, MOLDAU)
    limits: Limits | None = None
    is_default: bool = True


CPU = Metric("cpu_s_per_gb", "CPU, s/GB")
CPU_PER_RECORD = Metric("cpu_us_per_record", "CPU, µs/record")
RATE = Metric("rate", "records/s", more_is_better=True)
P50, P99 = Metric("p50_ms", "p50 latency, ms"), Metric("p99_ms", "p99 latency, ms")
WRITTEN = Metric("written_per_byte", "bytes written per byte and replica")
IOPS = Metric("iops", "IOPS of each volume")
SHARE = Metric("share_of_limit", "share of the limit", 0.9, is_absolute=True, more_is_better=True)
BUSY = Metric("machine_busy_percent", "CPU use of the machine, %")
KEYED_COSTS = (replace(WRITTEN, target=2.5, is_absolute=True), IOPS, CPU_PER_RECORD)


def headline(metric: Metric, target: float | None = None) -> Metric:
    return replace(metric, is_headline=True, target=target)


def sustained_bulk(name: str, limits: Limits) -> Workload:
    return Workload(name, f"Bulk produce to volumes of {limits.mb_per_s:g} MB/s",
                    functools.partial(loads.sustained_bulk, limits=limits), (SHARE, WRITTEN, IOPS, BUSY), "cloud",
                    limits=limits)


WORKLOADS = (
    Workload("bulk", "Bulk produce", loads.bulk, (headline(CPU, 0.33), headline(RATE, 1.6)), sides=SIDES),
    Workload("tail", "Consume from the page cache", loads.tail, (headline(CPU, 0.25),)),
    Workload("catch-up", "Consume from disk", loads.catch_up, (replace(CPU, target=0.25),)),
    Workload("live", "Live tail of 10,000 records/s", loads.live, (CPU, P50, P99)),
    Workload("small-old", "Small keyed batches", loads.small_old, (RATE,)),
    Workload("small-current", "Small keyed batches, current librdkafka", loads.small_current, (RATE,),
             is_default=False),
    Workload("small-java", "Small keyed batches, Java", loads.small_java, (RATE,), is_default=False),
    Workload("single", "1,000 single records/s", loads.single,
             (headline(CPU_PER_RECORD, 0.4), Metric("switches_per_record", "context switches per record"),
              headline(P50), headline(P99), WRITTEN), sides=(KAFKA, MOLDAU, FLUSH)),
    Workload("latency", "1,000 single records/s, 30 partitions", loads.latency, (CPU_PER_RECORD, P50, P99),
             is_default=False),
    Workload("failover", "A leader's broker is killed", loads.failover,
             (Metric("pause_s", "longest wait, s", is_headline=True),), stage=Stage.FAILOVER),
    Workload("memory", "No load", loads.memory,
             (Metric("node_mb", "RSS of a single node, MB", 20, is_absolute=True),
              Metric("broker_mb", "RSS of a broker and its controller, MB", is_headline=True)), stage=Stage.FRESH),
    Workload("idle", "10,000 idle partitions", loads.idle, (Metric("cores_percent", "CPU, % of a core"),),
             stage=Stage.LAST, is_default=False),
    Workload("bulk-plaintext", "Bulk produce without TLS", loads.bulk, (CPU, headline(RATE)), "plaintext"),
    sustained_bulk("cloud-bulk", FULL_VOLUME),
    sustained_bulk("cloud-bulk-small", SMALL_VOLUME),
    Workload("cloud-keyed-java", "5,000 keyed records/s to cloud volumes, Java", loads.keyed_java,
             (P50, headline(P99, 1), *KEYED_COSTS), "cloud", limits=FULL_VOLUME),
    Workload("cloud-keyed", "5,000 keyed records/s to cloud volumes, librdkafka", loads.keyed,
             (P50, replace(P99, target=1), *KEYED_COSTS), "cloud", sides=(KAFKA, MOLDAU, FLUSH), limits=FULL_VOLUME),
)
BY_NAME = {workload.name: workload for workload in WORKLOADS}
