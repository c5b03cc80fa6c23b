"""Defines the rows of the HTTP gateway's dashboard."""

from panels import NODE, Panel, graph, number, quantile, rate

REQUESTS = "moldau_gateway_requests_total"
DURATION = "moldau_gateway_request_duration_seconds"


def of_gateways(query: str) -> str:
    """Selects the gateways among all processes, also in a scrape without the label `component`."""
    return f"sum by (pod) ({query} and on (instance) moldau_gateway_ready{{$S}})"


def failures(title: str, codes: str, about: str) -> Panel:
    """Returns a graph of the responses with such codes. It has a line at zero while there are none."""
    failed = rate(REQUESTS, "method, route, code", f'$S,code=~"{codes}"')
    return graph(title, "reqps", (f"{failed} > 0 or on () vector(0)", "{{code}} {{method}} {{route}}"), about=about,
                 width=12, least=0)


def total(title: str, query: str, about: str = "") -> Panel:
    return number(title, "short", query, about, width=4)


GATEWAY = [
    ("Overview", [
        number("Ready replicas", "short", 'sum(moldau_gateway_ready{$S}) or 0 * count(up{$S,component="gateway"})',
               "A replica is ready once it has read the topic of the schema registry.", good_from=1, width=4),
        total("Connections", "sum(moldau_gateway_connections{$S})"),
        total("Event streams", "sum(moldau_gateway_event_streams{$S})", "Open streams of server-sent events."),
        total("Consumer instances", "sum(moldau_gateway_consumer_instances{$S})",
              "Consumers of the REST Proxy API. Each exists in one replica."),
        total("Subjects", "max(moldau_gateway_subjects{$S})"),
        total("Schemas", "max(moldau_gateway_schemas{$S})"),
        graph("Requests", "reqps", (rate(REQUESTS, "api"), "{{api}}"), stack=True, width=12,
              about="Probes and scrapes belong to the API named gateway."),
        graph("Request time", "s", (quantile(0.99, DURATION, "api"), "{{api}}"), width=12,
              about="This is the 99th percentile, without streams and long polls."),
        failures("Server errors", "5..", "These usually mean that brokers are unavailable or that a limit is reached."),
        failures("Client errors", "4..", "Serializers get 404 in normal use, when they look up a new schema."),
    ]),
    ("Records and callers", [
        graph("Records", "rowsps", ("sum(rate(moldau_gateway_produced_records_total{$S}[$I]))", "produced"),
              ("sum(rate(moldau_gateway_consumed_records_total{$S}[$I]))", "consumed")),
        graph("Callers", "short", ("sum by (pod) (moldau_gateway_callers{$S})", NODE), stack=True,
              about="Each caller has connections of its own to the brokers."),
        graph("Authentication failures", "reqps", (rate("moldau_gateway_authentication_failures_total"), NODE),
              least=0),
    ]),
    ("Processes", [
        graph("CPU", "short", (of_gateways("rate(process_cpu_seconds_total{$S}[$I])"), NODE),
              about="A replica uses about one core at most, so add replicas before it gets there."),
        graph("Memory", "bytes", (of_gateways("process_resident_memory_bytes{$S}"), NODE)),
        graph("Connections by replica", "short", ("sum by (pod) (moldau_gateway_connections{$S})", NODE), stack=True),
    ]),
]
