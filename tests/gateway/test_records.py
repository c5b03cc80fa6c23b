"""Produces and reads records through /v1/topics. kcat and confluent-kafka are the clients on the other side."""

import base64
import concurrent.futures
import functools
import json
import struct
import time
import uuid
from typing import Any

from harness import deps
from harness.checks import check, equal
from harness.suite import Suite
from harness.wait import until, until_equal
from security.secured_node import acl

from gateway.proxy_clients import kcat, read_back
from gateway.records_client import PARAMETERS_USED, SEEN, WITHIN, Topic, delete_topic, new_topic, run_script, says
from gateway.stack import Stack

NDJSON = "application/x-ndjson"
HOUR_AGO = int(time.time() * 1000) - 3_600_000


def topic_of(stack: Stack, name: str, partitions: int = 1, *options: str) -> Topic:
    return new_topic(stack.gateway, stack.commands, f"records-{name}", partitions, *options)


def bodies(stack: Stack) -> None:
    topic = topic_of(stack, "bodies")
    exact = '{ "sum": 19999999999999999.99,\n "id": 7 }'
    reply = topic.post("hello a=b&c", "application/x-www-form-urlencoded", timestamp=HOUR_AGO)
    equal(reply, {"topic": topic.name, "written": 1, "failed": 0,
                  "records": [{"partition": 0, "offset": 0, "timestamp": HOUR_AGO}]}, "the response")
    topic.post(b"\0\xff\n", "application/octet-stream", key_base64="/g", header=["a:1:2", "b:"], partition=0)
    topic.post(exact, "application/json", key_field="id")
    topic.post('{"a": 1}\r\n\n[ 2 ]', NDJSON, key="k")
    topic.post("one\ntwo\n", "text/plain", format="lines")
    topic.post(f'{{"key": 5, "value": {exact}, "headers": {{"h": "v"}}}}\n{{"key": "gone"}}', NDJSON, format="records")
    stored = [(None, b"hello a=b&c", ""), (b"\xfe", b"\0\xff\n", "a=1:2,b="), (b"7", exact.encode(), ""),
              (b"k", b'{"a": 1}', ""), (b"k", b"[ 2 ]", ""), (None, b"one", ""), (None, b"two", ""),
              (b"5", exact.encode(), "h=v"), (b"gone", None, "")]
    equal([record[1:4] for record in read_back(stack, topic.name)], stored, "the records")

    lines = stack.gateway.request("GET", topic.path(), headers={"Accept": NDJSON})
    equal(lines.text, stack.commands.run("consume", topic.name, "--json", "--exit-at-end"), "the command line's JSON")
    equal(lines.headers["Moldau-At-End"], "true", "the header of NDJSON")
    equal(topic.get(cursor=lines.headers["Moldau-Cursor"])["records"], [], "the records after the cursor")
    copy = topic_of(stack, "copy")
    copy.post(lines.body, NDJSON, format="records")
    equal(read_back(stack, copy.name), read_back(stack, topic.name), "a copy")
    equal([(each["value"], each["value_size"]) for each in topic.records(truncate=2, offsets="0:5")[:1]], [("on", 3)],
          "a value that was cut")


def partitioning(stack: Stack) -> None:
    topic = topic_of(stack, "keys", 7)
    keys = [f"key-{number}ü" for number in range(40)]
    reply = topic.add(*({"key": key, "value": "http"} for key in keys))
    kcat(stack, "-P", "-t", topic.name, "-K:", "-X", "partitioner=murmur2",
         given="".join(f"{key}:kcat\n" for key in keys).encode())
    equal({each["key"]: each["partition"] for each in topic.records(filter="value=kcat")},
          {key: each["partition"] for key, each in zip(keys, reply["records"], strict=True)},
          "the partitions of the keys")
    check(len({topic.post("x")["records"][0]["partition"] for _ in range(30)}) > 1, "records without keys are spread")


def refusals(stack: Stack) -> None:
    topic = topic_of(stack, "refusals", 1, "--config", "cleanup.policy=compact", "--config", "max.message.bytes=5000")
    says(topic.post("x" * 6000, key="k", status=413), "max.message.bytes")
    says(topic.post("x", status=400), "key")
    says(topic.post("x", key="k", partition=3, status=404), "no partition 3")
    says(topic.post('{"a": 1}\n{"a": }', NDJSON, key="k", status=400), "line 2, column 7")
    says(topic.post("x", kye="k", status=400), '"kye" is unknown')
    says(Topic(stack.gateway, "a%20b").post("x", status=400), "INVALID_TOPIC")
    says(Topic(stack.gateway, "records-missing").get(status=404), "does not exist")
    says(topic.get(offsets="0:9", status=416), "beyond the end")
    says(topic.get(partition=1, status=404), "no partition 1")
    says(topic.get(cursor="nonsense", status=400), "cursor")
    reply = topic.add({"key": "a", "value": "1"}, {"key": "b", "value": "x" * 6000}, {"value": "no key"},
                      {"key": "c", "value": "2"}, status=413)
    says(reply, "2 of 4 records were written")
    equal([each.get("offset", each.get("error_code")) for each in reply["records"]], [0, 413, 400, 1], "the results")

    def post(number: int) -> Any:
        key, size, status = [("k", 400, 200), (None, 1, 400), ("k", 400, 200), ("k", 6000, 413)][number % 4]
        return topic.post(str(number).ljust(size), key=key, status=status)["records"][0].get("offset")

    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        offsets = list(pool.map(post, range(120)))
    equal({each["offset"]: int(each["value"]) for each in topic.records(from_=2)},
          {offset: number for number, offset in enumerate(offsets) if offset}, "the records of concurrent requests")


def reading(stack: Stack) -> None:
    topic = topic_of(stack, "reading", 3, "--config", "compression.type=zstd")
    count = 600
    values = [json.dumps({"n": n, "user": {"name": f"User{n % 7}"}}) for n in range(count)]
    topic.add(*({"value": values[n], "partition": n * n % 7 % 3, "timestamp": HOUR_AGO + n, "headers": {"odd": n % 2}}
                for n in range(count)))
    first = topic.get()
    equal(([each["value"] for each in first["records"]], first["remaining"]), (values[:100], 500), "the first page")
    cases: list[tuple[dict[str, Any], list[str]]] = [
        ({"limit": 77}, values), ({"max_bytes": 9000}, values), ({"order": "newest", "limit": 77}, values[::-1]),
        ({"order": "newest", "max_bytes": 9000}, values[::-1]), ({"last": 50}, values[-50:]), ({"from_": "latest"}, []),
        ({"from_": f"s@{HOUR_AGO + 590}"}, values[590:]), ({"from_": "2h", "until": HOUR_AGO + 5}, values[:5]),
        ({"from_": f"s@{HOUR_AGO + 10}", "until": HOUR_AGO + 20, "order": "newest", "limit": 3}, values[19:9:-1]),
        ({"from_": -1, "partition": 0}, [values[595]]), ({"offsets": "0:1", "until": HOUR_AGO + 15}, values[7:15:7]),
        ({"contains": "user3", "limit": 10}, values[3::7]), ({"contains": "nowhere"}, []),
        ({"filter": ["value.n>=590", "header.odd=1"], "order": "newest"}, values[599:590:-2]),
        ({"filter": "value.user.name=User0", "last": 2}, [values[588], values[595]])]
    for query, wanted in cases:
        equal(topic.values(**query), wanted, f"the values for {query}")
    equal(topic.get(contains="nowhere")["scanned"], count, "how far a search has looked")


def long_poll(stack: Stack) -> None:
    topic = topic_of(stack, "poll", 2)
    cursor = topic.get(last=5, wait="100ms")["cursor"]
    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        polls = [pool.submit(topic.get, cursor=cursor, wait="60s", filter="value=wanted") for _ in range(20)]
        topic.post("other")
        topic.post("wanted")
        equal([[each["value"] for each in poll.result()["records"]] for poll in polls], [["wanted"]] * 20, "the polls")


TRANSACTIONS = """
import sys, confluent_kafka
producer = confluent_kafka.Producer({"bootstrap.servers": sys.argv[1], "transactional.id": "records",
                                     "retry.backoff.ms": 10})
producer.init_transactions(60)
for value, end in [("kept", producer.commit_transaction), ("aborted", producer.abort_transaction), ("open", None)]:
    producer.begin_transaction()
    producer.produce(sys.argv[2], value)
    assert producer.flush(60) == 0
    end and end(60)
"""


def transactions(stack: Stack) -> None:
    topic = topic_of(stack, "transactions")
    with topic.events() as committed, topic.events(isolation="read_uncommitted") as uncommitted:
        run_script(deps.python(), TRANSACTIONS, stack.node.bootstrap, topic.name)
        equal(uncommitted.values(3), ["kept", "aborted", "open"], "the uncommitted events")
        equal((topic.values(), topic.values(order="newest")), (["kept"], ["kept"]), "the committed records")
        equal(topic.values(isolation="read_uncommitted"), ["kept", "aborted", "open"], "all records")
        topic.post("after")
        kcat(stack, "-P", "-t", topic.name, "-X", "transactional.id=records", given=b"fencing\n")
        equal(committed.values(3), ["kept", "after", "fencing"], "the committed events")


def schemas(stack: Stack) -> None:
    http, topic = stack.gateway, topic_of(stack, "schemas")
    avro = {"type": "record", "name": "Order", "namespace": "shop",
            "fields": [{"name": "id", "type": "long"}, {"name": "note", "type": ["null", "string"]}]}
    says(topic.post({"id": 1}, value_schema="latest", status=404), f"{topic.name}-value")
    known = http.call("POST", f"/subjects/{topic.name}-value/versions", {"schema": json.dumps(avro)},
                      {"Confluent-Accept-Unknown-Properties": "true"})
    key_id = http.call("POST", "/subjects/records-names/versions", {"schema": '"string"'})["id"]
    order = {"id": 2**62 + 1, "note": "a"}
    payload = b"\x82" + b"\x80" * 8 + b"\x01\2\2a"
    topic.post(order, value_schema="latest", key="k", key_subject="records-names")
    topic.add({"key": "k", "value": order}, {"key": "k"}, value_schema_id=known["id"], key_schema_id=key_id)
    says(topic.add({"value": order}, {"value": {"id": "x", "note": None}}, value_schema=1, status=422), "record 2")
    framed = (struct.pack(">bi", 0, key_id) + b"\2k", struct.pack(">bi", 0, known["id"]) + payload)
    equal([record[1:3] for record in read_back(stack, topic.name)], [framed, framed, (framed[0], None)], "the bytes")

    def encoded(data: bytes) -> str:
        return base64.b64encode(data).decode()

    guid = {"key": "__value_schema_id", "value_base64": encoded(b"\1" + uuid.UUID(known["guid"]).bytes)}
    topic.add({"value_base64": encoded(payload), "headers": [guid]}, {"value": "plain"},
              {"value_base64": encoded(framed[1][:7])}, {"value": "\0\0\1\1\1unknown"})
    records = topic.records(decode="true")
    equal([each.get("value") for each in records[:5]], [order, order, None, order, "plain"], "the decoded values")
    equal((records[0]["key"], records[0]["value_schema"]),
          ("k", {"id": known["id"], "type": "AVRO", "name": "shop.Order"}), "the decoded key and the schema")
    check(all("value_error" in each for each in records[5:]), f"records that cannot be decoded: {records[5:]}")
    equal([json.loads(each) for each in topic.values(decode="text", filter=[f"value.id={2**62 + 1}", "key=k"])],
          [order, order], "a search in decoded records")
    with topic.events(from_=0, decode="true", filter="value.note=a") as events:
        equal(events.values(3), [order] * 3, "the decoded events")


def streams(stack: Stack) -> None:
    topic = topic_of(stack, "events", 2)
    topic.add(*({"value": f"old{n}", "partition": 0} for n in range(3)))
    with topic.events() as live, topic.events(contains="B") as filtered, topic.events(last=2) as recent:
        equal(recent.values(2), ["old1", "old2"], "the last records")
        start = live.last_id
        values = ["a\r\n\ndata: x", "b", "c" * 100_000, "d"]
        topic.add(*({"value": value, "partition": 1} for value in values))
        events = live.take(4)
        equal([event.data["value"] for event in events], values, "the events")
        equal(filtered.values(1), ["b"], "the events that match")
        for index, resume in enumerate([start, *(event.id for event in events[:-1])]):
            with topic.events(resume, from_="earliest") as resumed:
                equal(resumed.values(4 - index), values[index:], "the events after an ID")
        stack.commands.run("topic", "alter", topic.name, "--partitions", "3")
        topic.await_partitions(3).post("new", partition=2)
        equal(live.values(1), ["new"], "a record of an added partition")
        equal(topic.values(cursor=events[-1].id), ["new"], "the same after a cursor")
        stack.commands.run("topic", "delete-records", topic.name, "--partition", "1", "--before", "2", "--yes")
        until_equal("deleted records are reported", WITHIN, lambda: topic.get(cursor=start).get("missed"), 2)
        with topic.events(start) as late:
            equal([notice["error_code"] for notice in late.notices], [410], "the notice about deleted records")
        delete_topic(topic, stack.commands)
        equal(live.take(1, "failure")[0].data["error_code"], 404, "the event for a deleted topic")
        equal(live.response.read(), b"", "the end of the stream")
    topic = topic_of(stack, "events")
    equal(topic.post("again", key="k")["records"][0]["offset"], 0, "the first offset of the new topic")
    says(topic.get(cursor=start, status=410), "created again")
    with topic.events(start) as resumed:
        equal(([notice["error_code"] for notice in resumed.notices], resumed.values(1)), ([410], ["again"]),
              "a new topic")
    until_equal("the streams are closed", WITHIN, lambda: stack.gateway.metric("moldau_gateway_event_streams"), 0)


def permissions(stack: Stack) -> None:
    secured = stack.secured
    secured.node.add_users("records-writer", "records-reader")
    secured.node.allow(acl("records-writer", "Write", "topic", "records-acl"),
                       acl("records-reader", "Read", "topic", "records-acl"))
    new_topic(secured.user("alice"), secured.commands, "records-acl")
    writer, reader = (Topic(secured.user(f"records-{role}"), "records-acl") for role in ("writer", "reader"))
    for topic in (writer, reader):
        topic.await_partitions(1)
    writer.post("secret")
    with reader.events(from_="earliest") as events:
        equal((events.values(1), reader.values()), (["secret"], ["secret"]), "what the reader sees")
        says(writer.get(status=403), "AUTHORIZATION_FAILED")
        with writer.events(from_="earliest") as denied:
            failure = denied.take(1, "failure")[0].data
            equal((failure["error_code"], failure["is_final"]), (403, True), "the writer's stream")
    says(reader.post("forged", status=403), "Write")
    Topic(reader.http, "records-other").get(status=403)
    until("the counter", WITHIN, lambda: secured.gateway.metric("moldau_gateway_produced_records_total") >= 1)


VALIDATOR = ["jsonschema==4.26.0", "jsonschema-specifications==2025.9.1", "referencing==0.37.0", "rpds-py==2026.12.2",
             "attrs==26.2.0", "typing-extensions==4.16.0"]
VALIDATE =  """
import json, sys, jsonschema
document, seen = json.load(sys.stdin)
for schema in document["components"]["schemas"].values():
    jsonschema.Draft202012Validator.check_schema(schema)
for pointer, value in seen:
    jsonschema.Draft202012Validator({**document, "$ref": pointer}).validate(value)
"""


def openapi(stack: Stack) -> str:
    """It checks the responses of the tests before it. A unit test compares the document with the router."""
    topic = topic_of(stack, "openapi")
    topic.add({"value": "a"}, {"value": "b", "partition": 1}, status=404)
    topic.get()
    document = stack.gateway.call("GET", "/openapi.json")
    run_script(deps.venv("jsonschema-4.26.0", *VALIDATOR) + "/bin/python", VALIDATE, given=json.dumps([document, SEEN]))
    shared = document["components"]["parameters"]
    for resource, method, name in PARAMETERS_USED:
        listed = document["paths"][f"/v1/topics/{{topic}}/{resource}"][method]["parameters"]
        names = [shared[each["$ref"].rsplit("/", 1)[1]]["name"] if "$ref" in each else each["name"] for each in listed]
        check(name in names, f"the document lacks the parameter {name} of {method} {resource}")
    return f"{len(SEEN)} kinds of responses"


def run_records(suite: Suite, stack: Stack) -> None:
    for name, test in [("bodies are stored as they are", bodies), ("keys are partitioned as Java does", partitioning),
                       ("a refused record fails alone", refusals), ("pages, times and searches", reading),
                       ("a long poll waits for a match", long_poll), ("aborted records are hidden", transactions),
                       ("encoding and decoding by schema", schemas), ("streams resume and report changes", streams),
                       ("the caller's ACLs decide", permissions), ("responses fit the OpenAPI document", openapi)]:
        suite.run(f"records: {name}", functools.partial(test, stack))
