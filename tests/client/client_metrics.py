"""Client metrics (KIP-714): `kafka-client-metrics` manages subscriptions, and what Java and librdkafka push appears on
/metrics. Apache Kafka needs a plugin for that, so these tests run only against Moldau."""

import os
import re
import subprocess
from typing import Any

from harness import deps
from harness.checks import check, equal
from harness.jvm import java_command
from harness.kafka_tools import MAIN, Tools
from harness.node import Moldau
from harness.process import spawn
from harness.suite import Suite
from harness.wait import until

SAMPLE = re.compile(r'(kafka_client_\w+\{(?:\w+="(?:[^"\\]|\\["\\])*",?)+\}) [-+.e\d]+')


def check_page(page: str) -> None:
    lines = page.splitlines()
    series = []
    for line in lines:
        if line.startswith("kafka_client_"):
            found = SAMPLE.fullmatch(line)
            check(found, f"this line is not a valid sample: {line}")
            series.append(line.rsplit(" ", 1)[0])
    equal(len(set(series)), len(series), "the number of distinct series")
    families = [line.split()[2] for line in lines if line.startswith("# TYPE ")]
    equal(len(set(families)), len(families), "the number of distinct families")


def pushes_appear(node: Moldau, tools: Tools) -> None:
    subscription = ["--name", "apps", "--metrics", "org.apache.kafka.producer.", "--interval", "200"]
    tools.out("kafka-client-metrics", "--alter", *subscription, "--match", "client_id=app-.*")
    # The subscription is in the metadata, so it survives a restart.
    node.kill()
    node.start()
    java = [*java_command(os.path.join(tools.lib, "*")), MAIN["kafka-console-producer"], "--topic", "pushed"]
    java += ["--bootstrap-server", node.bootstrap, "--command-property", "client.id=app-java"]
    python = [deps.python(), os.path.join(deps.CLIENTS, "py", "confluent_idle.py"), node.bootstrap, "pushed"]
    commands = [java, [*python, "app-librdkafka"], [*python, "unmatched"]]
    clients = [spawn(each, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) for each in commands]
    java_input = clients[0].stdin
    assert java_input is not None
    java_input.write(b"a\nb\nc\n")
    java_input.flush()

    def value(name: str, client: str) -> float:
        return node.metric(f"kafka_client_{name}", f'client_id="{client}"')

    until("Java's count of its records", 90, lambda: value("producer_record_send_total", "app-java") == 3)
    until("librdkafka's connections", 90, lambda: value("producer_connection_creation_total", "app-librdkafka") >= 1)
    page = node.get("/metrics")
    check_page(page)
    check('software_name="apache-kafka-java"' in page, "the page does not name Java's software")
    check("unmatched" not in page, "a client that no subscription matches has pushed")
    equal(node.metric("moldau_telemetry_clients"), 2, "the number of clients that push")
    for client in clients:
        client.communicate(timeout=60)
        equal(client.returncode, 0, "the exit status of a client")
    equal(node.metric("moldau_telemetry_series_dropped_total"), 0, "the number of dropped series")


def tool_manages_subscriptions(tools: Tools) -> None:
    def tool(*words: str) -> str:
        return tools.out("kafka-client-metrics", *words)

    def is_offered() -> bool:
        return "PushTelemetry(72): 0" in tools.out("kafka-broker-api-versions")

    check(not is_offered(), "the telemetry APIs are offered without a subscription")
    tool("--alter", "--name", "all", "--metrics", "*", "--interval", "60000")
    check(is_offered(), "the telemetry APIs are not offered")
    check("all" in tool("--list").split(), "the subscription is not listed")
    described = tool("--describe", "--name", "all")
    check("interval.ms=60000" in described and "metrics=*" in described, described)
    refused = tools.run("kafka-client-metrics", "--alter", "--name", "all", "--match", "user=x", ok=False)
    check(refused.status != 0 and "client_software_name" in refused.out + refused.err, refused.text())
    tool("--delete", "--name", "all")
    check("all" not in tool("--list").split(), "the deleted subscription is still listed")


def run_client_metrics(suite: Suite, context: Any) -> None:
    pushes = "client metrics: what Java and librdkafka push appears on /metrics"
    tool = "client metrics: kafka-client-metrics lists, describes and deletes"
    if context.against == "kafka" or not (suite.wants(pushes) or (context.long and suite.wants(tool))):
        return
    node = context.new_node()
    node.start()

    def tools() -> Tools:
        return Tools(deps.kafka_lib(context.install), node.bootstrap, context.folder)

    if context.long:
        suite.run(tool, lambda: tool_manages_subscriptions(tools()))
    suite.run(pushes, lambda: pushes_appear(node, tools()))
    node.stop()
