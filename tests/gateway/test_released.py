"""A release stores schemas and the state of a queue and is killed. This tree's programs go on with its data."""

import functools
import json
import tempfile
from pathlib import Path

from harness import releases
from harness.checks import equal
from harness.cluster import Commands
from harness.gateway import Gateway
from harness.node import Moldau
from harness.wait import until, until_equal

from gateway.records_client import says
from gateway.stack import running

SETTINGS = {"offsets.topic.num.partitions": 1, "share.coordinator.state.topic.num.partitions": 1}
PAY = {"type": "record", "name": "Pay", "fields": [{"name": "id", "type": "long"}]}
SCHEMAS = {
    "pay": ({"schema": json.dumps(PAY)}, {"id": 7}),
    "pays": ({"schema": '{"type":"array","items":"Pay"}',
              "references": [{"name": "Pay", "subject": "pay-value", "version": 1}]}, [{"id": 8}]),
    "user": ({"schema": 'syntax = "proto3"; message User { string name = 1; }', "schemaType": "PROTOBUF"},
             {"name": "Ada"}),
    "item": ({"schema": '{"type":"object","required":["id"]}', "schemaType": "JSON"}, {"id": 9}),
}
QUEUE = "/v1/topics/jobs/queues/workers"


def register(gateway):
    ids = {}
    for topic, (schema, value) in SCHEMAS.items():
        ids[topic] = gateway.call("POST", f"/subjects/{topic}-value/versions", schema)["id"]
        gateway.call("POST", f"/v1/topics/{topic}/records?value_schema=latest", value)
    gateway.call("PUT", "/config/pay-value", {"compatibility": "FULL"})
    ids["gone"] = gateway.call("POST", "/subjects/gone-value/versions", {"schema": '"long"'})["id"]
    gateway.call("DELETE", "/subjects/gone-value")
    return ids


def check_schemas(gateway, ids):
    equal(gateway.call("GET", "/subjects"), sorted(f"{topic}-value" for topic in SCHEMAS), "the subjects")
    for topic, (schema, value) in SCHEMAS.items():
        records = gateway.call("GET", f"/v1/topics/{topic}/records?decode=true")["records"]
        equal([each["value"] for each in records], [value], f"the decoded records of {topic}")
        equal(gateway.call("POST", f"/subjects/{topic}-value/versions", schema)["id"], ids[topic],
              f"the ID that a serializer gets for {topic}")
    equal(gateway.call("GET", f"/schemas/ids/{ids['gone']}")["schema"], '"long"', "the soft deleted schema")
    # Removing a field without a default is backward compatible, so only the stored level refuses it.
    gateway.call("POST", "/subjects/pay-value/versions", {"schema": json.dumps(PAY | {"fields": []})}, status=409)
    equal(gateway.call("POST", "/subjects/new-value/versions", {"schema": '"string"'})["id"], max(ids.values()) + 1,
          "the next ID")


def receive(gateway):
    return until("a job", 90, lambda: gateway.call("POST", f"{QUEUE}/receive?wait=5s")["records"])[0]


def dead_letters(gateway):
    return [each["value"] for each in gateway.call("GET", "/v1/topics/dlq.jobs/records")["records"]]


def work(gateway, commands):
    """The first job stays unfinished, so the states of the later ones must be stored one by one."""
    commands.run("topic", "create", "jobs")
    commands.run("topic", "create", "dlq.jobs", "-c", "errors.deadletterqueue.group.enable=true")
    commands.run("config", "set", "group", "workers", "share.auto.offset.reset=earliest",
                 "errors.deadletterqueue.topic.name=dlq.jobs", "errors.deadletterqueue.copy.record.enable=true")
    commands.run("produce", "jobs", lines="released\ndone\nrejected\nuntouched\n")
    jobs = [receive(gateway) for _ in range(3)]
    for job, outcome in reversed(list(zip(jobs, ("release", "acknowledge", "reject"), strict=True))):
        gateway.call("POST", f"{QUEUE}/{outcome}", {"receipts": [job["receipt"]]})
    until_equal("the dead letters", 90, lambda: dead_letters(gateway), ["rejected"])


def check_queue(gateway, commands):
    def take():
        job = receive(gateway)
        gateway.call("POST", f"{QUEUE}/acknowledge", {"receipts": [job["receipt"]]})
        return job["offset"], job["value"], job["delivery_count"]

    equal([take(), take()], [(0, "released", 2), (3, "untouched", 1)], "the jobs that were left")
    equal(set(dead_letters(gateway)), {"rejected"}, "the dead letters")  # A crash can repeat one.
    commands.run("group", "redrive", "workers", "--yes")
    equal(take(), (4, "rejected", 1), "the job after a redrive")


def goes_on(stack, old):
    folder = tempfile.mkdtemp(dir=stack.folder)
    node = Moldau(folder, old / "moldau", SETTINGS)
    gateway = Gateway(folder, old, node.bootstrap)
    try:
        node.start()
        gateway.start()
        ids = register(gateway)
        work(gateway, Commands(str(old), node.bootstrap))
        for process in gateway, node:
            process.kill()
            process.binary = str(stack.binaries / Path(process.binary).name)
        node.start()
        gateway.start()
        check_schemas(gateway, ids)
        check_queue(gateway, Commands(str(stack.binaries), node.bootstrap))
        equal([gateway.stop().status, node.stop().status], [0, 0], "the exit statuses")
    finally:
        gateway.kill()
        node.kill()


def gateway_goes_first(stack, old):
    """The gateway and the command are upgraded before the broker."""
    node = Moldau(stack.new_folder(), old / "moldau", SETTINGS)
    commands = Commands(str(stack.binaries), node.bootstrap)
    try:
        node.start()
        with running(stack.new_gateway(node.bootstrap)) as gateway:
            work(gateway, commands)
            check_queue(gateway, commands)
            commands.run("produce", "jobs", lines="held\n")
            held = {"receipts": [receive(gateway)["receipt"]]}
            for path, body in ((f"{QUEUE}/release?delay=1m", held), (f"{QUEUE}/reject?reason=x", held),
                               ("/v1/topics/jobs/queues/new/receive?from=earliest", None)):
                says(gateway.call("POST", path, body, status=501), "needs feature version 11")
            for route, member in ("release", "delay"), ("reject", "reason"):
                equal(gateway.call("POST", f"{QUEUE}/{route}", {**held, member: "1h"})["warning"],
                      f"The member {member} was not applied. It needs feature version 11.", "the warning")
                if route == "release":
                    held = {"receipts": [receive(gateway)["receipt"]]}
    finally:
        node.kill()


def run_released(suite, stack):
    if stack.is_kafka:
        return
    for name, old in releases.at_hand(suite, "released: the schemas and queues of {} go on", releases.WITH_GATEWAY,
                                      stack.long):
        suite.run(name, functools.partial(goes_on, stack, old))
    for name, old in releases.at_hand(suite, "released: queues work in front of {}", ["7cd35a5"], stack.long):
        suite.run(name, functools.partial(gateway_goes_first, stack, old))
