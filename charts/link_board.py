"""Defines the rows of the dashboard for cluster links."""

from panels import Panel, graph, needs_quorum, number, rate, table

LINK = "{{link}}"
PROBLEMS = "moldau_link_partitions_with_problems"


def tile(title: str, unit: str, query: str, about: str, bad_from: float | None = None) -> Panel:
    """Returns a tile for a figure of the active controller. It shows 0 in a cluster without links."""
    or_zero = f"({query}) or 0 * max(moldau_cluster_partitions{{$S}})"
    return number(title, unit, needs_quorum(or_zero), about, bad_from=bad_from, width=4)


def by_link(title: str, unit: str, metric: str, about: str = "") -> Panel:
    return graph(title, unit, (f"max by (link) ({metric}{{$S}})", LINK), about=about, least=0)


def worst_topics(title: str, unit: str, metric: str, value: str) -> Panel:
    return table(title, unit, f"topk(20, max by (link, topic) ({metric}{{$S}}))", {"link": "Link", "topic": "Topic"},
                 value, width=8)


LINKS = [
    ("Overview", [
        tile("Mirrors", "short", 'sum(moldau_link_topics{$S,state!~"promoted|failed_over"})',
             "These topics are copied from a source, and have not been promoted."),
        tile("Promoted topics", "short", 'sum(moldau_link_topics{$S,state=~"promoted|failed_over"})',
             "These topics are writable, after a promotion or a failover."),
        tile("Largest lag", "s", "max(moldau_link_lag_seconds{$S})",
             "A failover now could lose the records of this period.", bad_from=60),
        tile("Stopped partitions", "short", f"sum({PROBLEMS}{{$S}})",
             "These partitions are not being copied. `moldau link status` says why.", bad_from=1),
        tile("Errors", "short", "sum(moldau_link_errors{$S})",
             "So many brokers cannot reach a source or use its credentials.", bad_from=1),
        tile("Paused links", "short", "sum(moldau_link_paused{$S})", "A paused link copies nothing."),
        by_link("Lag in records", "short", "moldau_link_lag_records"),
        by_link("Lag in time", "s", "moldau_link_lag_seconds",
                "The mirrors have all records that are older than this. It grows until the first copy is complete."),
        graph("Throughput", "Bps", (rate("moldau_link_mirrored_bytes_total", "link"), "{{link}} mirrored"),
              (rate("moldau_link_forwarded_bytes_total", "link"), "{{link}} forwarded"), least=0),
        graph("Problems", "short",
              (f"max by (link, problem) ({PROBLEMS}{{$S}}) > 0 or on () vector(0)", "{{link}} {{problem}}"),
              about="This counts the partitions that are not being copied.", least=0),
        by_link("Groups behind", "short", "moldau_link_groups_behind",
                "The offsets of these groups were still changing at the last pass. This is normal while they consume."),
        by_link("Age of group offsets", "s", "moldau_link_groups_age_seconds",
                "After a failover, consumers repeat what they have read in this period."),
    ]),
    ("Topics", [
        worst_topics("Topics by lag in records", "short", "moldau_link_topic_lag_records", "Records"),
        worst_topics("Topics by lag in time", "s", "moldau_link_topic_lag_seconds", "Lag"),
        worst_topics("Topics by stopped partitions", "short", "moldau_link_topic_partitions_with_problems",
                     "Partitions"),
    ]),
]
