"""Defines the rows of the groups' dashboard for share groups and Streams groups. Their lag is in the first row."""

from panels import NODE, Panel, graph, number, rate, table

QUEUE = "{{group}} {{topic}}"
BLOCKED = "moldau_share_dead_letters_blocked{$S,$G}"


def records(state: str) -> str:
    return f'moldau_share_records{{$S,$G,state="{state}"}}'


def tile(title: str, series: str, about: str, bad_from: float | None = None) -> Panel:
    """Returns a tile that shows 0 while the brokers can be scraped and have no queues."""
    return number(title, "short", f"sum({series}) or 0 * sum(moldau_share_sessions{{$S}})", about,
                  bad_from=bad_from, width=4)


def by_queue(title: str, series: str, about: str) -> Panel:
    return graph(title, "short", (f"sum by (group, topic) ({series}) or on () vector(0)", QUEUE), about=about,
                 least=0)


def total(metric: str, legend: str) -> tuple[str, str]:
    return rate(f"moldau_share_{metric}_total", "moldau_cluster"), legend


def last_hour(metric: str) -> str:
    return f"increase({metric}{{$S}}[1h])"


QUEUES = ("Queues (share groups)", [
    tile("Records acquired", records("acquired"), "Consumers hold these records and have not acknowledged them."),
    tile("Records delayed", records("delayed"), "These records wait for a delay to end."),
    tile("Dead letters blocked", BLOCKED,
         "These records cannot be written to their dead-letter topic. `moldau group describe` shows the cause.", 1),
    tile("Dead letters in the last hour", last_hour("moldau_share_dead_letters_total"), "This counts all groups."),
    tile("Given up in the last hour", last_hour("moldau_share_records_given_up_total"),
         "These records have reached the delivery limit. This counts all groups."),
    tile("Share sessions", "moldau_share_sessions{$S}", "A consumer has one session at each broker that it reads."),
    graph("Age of the oldest record", "s",
          ("max by (group, topic) (moldau_share_oldest_record_age_seconds{$S,$G}) or on () vector(0)", QUEUE),
          least=0, width=12, about="This is the oldest record that the group has not finished."),
    graph("Records given up by queue", "short",
          ("sum by (group, topic, cause) (moldau_share_records_dropped_total{$S,$G}) or on () vector(0)",
           QUEUE + " {{cause}}"), least=0, width=12,
          about="These totals count rejections, the delivery limit and removals. A broker's restart resets its part."),
    by_queue("Acquired records by queue", records("acquired"), "Consumers hold these records."),
    by_queue("Delayed records by queue", records("delayed"), "A producer, a worker or a config has delayed these."),
    by_queue("Partitions with a full window", "moldau_share_windows_full{$S,$G}",
             "They deliver a new record only when another is finished. Raise share.partition.max.record.locks."),
    graph("Deliveries", "cps", total("records_acquired", "all"), total("records_redelivered", "redeliveries"),
          total("locks_expired", "expired locks"), least=0,
          about="Locks expire if consumers need longer than share.record.lock.duration.ms and do not renew them."),
    graph("Acknowledgements", "cps", (rate("moldau_share_acknowledgements_total", "type"), "{{type}}"), least=0),
    graph("Dead letters", "cps", total("dead_letters", "written"), total("dead_letter_failures", "failed attempts"),
          least=0),
    graph("Writes of share state", "ops", (rate("moldau_share_coordinator_writes_total"), "stored by " + NODE),
          (rate("moldau_share_write_failures_total"), "failed at " + NODE), least=0, width=12,
          about="A partition delivers nothing while its leader cannot write to __share_group_state."),
    table("Queues with blocked dead letters", "short", f"sum by (group, topic) ({BLOCKED}) > 0",
          {"group": "Group", "topic": "Topic"}, "Records", width=12, height=8, empty="None"),
])

STREAMS = ("Streams groups", [
    number("Groups not ready", "short", 'sum(moldau_groups_in_state{$S,state="NotReady"})',
           "These groups run no tasks, because topics are missing or have the wrong partition counts.", bad_from=1,
           width=6, height=8),
    graph("Rebalances of Streams groups", "ops", (rate("moldau_streams_group_rebalances_total"), NODE), least=0,
          width=9),
    graph("Failures to create internal topics", "ops",
          (rate("moldau_streams_group_topic_creation_failures_total"), NODE), least=0, width=9),
])
