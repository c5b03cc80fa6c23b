"""Builds the first row of the cluster's dashboard, which shows whether the cluster is healthy, and if not, why.

One list of problems defines both the status and the table. Nodes of release 0.1.0 do not name brokers and topics, so
the row shows their counts instead."""

from typing import NamedTuple

from panels import NO_ACTIVE_CONTROLLER, STATES, Panel, needs_quorum, number, table, when


class Problem(NamedTuple):
    text: str
    severity: str  # Severities sort alphabetically from the worst to the mildest.
    query: str  # The query returns series while the problem lasts.
    label: str = ""  # This label of the series names what is affected.
    noun: str = ""


def unhealthy(state: str) -> str:
    return f'max(moldau_cluster_partitions_ailing{{$S,state="{state}"}})'


def partitions(text: str, severity: str, state: str) -> Problem:
    by_topic = f'max by (topic) (moldau_cluster_topic_partitions_unhealthy{{$S,state="{state}"}})'
    return Problem(text, severity, f"{by_topic} or on () ({unhealthy(state)} > 0)", "topic", "topic ")


def nodes(text: str, severity: str, query: str) -> Problem:
    return Problem(text, severity, f"count by (pod) ({query})", "pod")


COLOURS = {"critical": "red", "unknown": "orange", "warning": "orange"}
FENCED = 'max(moldau_cluster_brokers{$S,state="fenced"})'
CONTROLLERS_DOWN = "clamp_min(max(moldau_controller_voters{$S}) - count(moldau_controller_voters{$S}), 0)"
FREE = "moldau_log_directory_free_bytes{$S} / (moldau_log_directory_size_bytes{$S} > 0)"
PROBLEMS = [
    Problem("No quorum", "critical", when(1, NO_ACTIVE_CONTROLLER)),
    Problem("Replicas diverged", "critical", "sum by (pod) (moldau_diverged_replicas{$S}) > 0", "pod"),
    partitions("Partitions offline", "critical", "offline"),
    partitions("Partitions under min ISR", "critical", "under_min_isr"),
    nodes("Log directory offline", "critical", "moldau_log_directory_failed{$S} > 0"),
    nodes("Log directory full", "critical", "moldau_log_directory_full{$S} > 0"),
    nodes("Metadata log offline", "critical", "moldau_controller_failed{$S} > 0"),
    nodes("Disk nearly full", "critical", f"{FREE} < 0.05"),
    Problem("Cluster state unknown", "unknown", "vector(1) unless on () moldau_cluster_partitions{$S}"),
    Problem("Broker down", "warning",
            f"count by (broker) (moldau_cluster_broker_up{{$S}} == 0) or on () ({FENCED} > 0)", "broker", "broker "),
    Problem("Controller down", "warning", f"{CONTROLLERS_DOWN} > 0"),
    partitions("Partitions under-replicated", "warning", "under_replicated"),
    # Without the chart's labels, $S matches the targets of other jobs too.
    nodes("Node cannot be scraped", "warning", "up{$S} == 0 and on (job) last_over_time(moldau_build_info{$S}[1d])"),
]


def lines(problem: Problem) -> str:
    query = problem.query
    if problem.label:
        query = f'label_replace({query}, "affects", "{problem.noun}$1", "{problem.label}", "(.+)")'
    for label, text in ("problem", problem.text), ("severity", problem.severity):
        query = f'label_replace({query}, "{label}", "{text}", "", "")'
    return query


def status() -> Panel:
    numbered = list(enumerate(PROBLEMS, 1))
    query = " or ".join([*(when(code, problem.query) for code, problem in numbered), "vector(0)"])
    words = {0: ("Healthy", "green"), **{code: (each.text, COLOURS[each.severity]) for code, each in numbered}}
    return number("Status", "none", query, "The worst problem of the cluster. The table lists all of them.",
                  width=8, height=8, words={**STATES, **words})


HEALTH = [
    status(),
    table("Problems", "short", " or ".join(map(lines, PROBLEMS)),
          {"severity": "Severity", "problem": "Problem", "affects": "Affects"}, "Count", width=16, height=8,
          empty="No problems", about="Each line names a problem and the broker, node or topic that it affects. Without "
          "an active controller, the state of partitions is unknown. `moldau cluster health` says what to do."),
    number("Active controller", "none", needs_quorum("max(moldau_controller_leader_id{$S} > 0)"),
           "The id of the active controller. \"No quorum\" also appears when no controller can be scraped."),
    number("Controllers down", "short", needs_quorum(CONTROLLERS_DOWN),
           "Voters of the quorum that Prometheus cannot scrape.", bad_from=1),
    number("Brokers live", "short", needs_quorum('max(moldau_cluster_brokers{$S,state="live"})'),
           "Registered brokers that send heartbeats to the active controller."),
    number("Brokers down", "short", needs_quorum(FENCED),
           "Registered brokers that are fenced because they send no heartbeats.", bad_from=1),
    number("Offline partitions", "short", needs_quorum(unhealthy("offline")),
           "These partitions have no leader, so clients can neither read nor write them.", bad_from=1),
    number("Under min ISR", "short", needs_quorum(unhealthy("under_min_isr")),
           "These partitions reject writes with acks=all because fewer replicas are in sync than min.insync.replicas.",
           bad_from=1),
    number("Under-replicated", "short", needs_quorum(unhealthy("under_replicated")),
           "These partitions accept writes but have a replica out of sync. This is normal during a rolling restart.",
           bad_from=1),
    number("Least free disk", "percentunit", f"min({FREE})",
           "The free share of the fullest disk, among the brokers that can be scraped.", good_from=0.15),
]
