"""Produces records and reads metadata through the REST Proxy API. kcat reads the records back."""

import functools
import json
import select
import socket
import struct
from typing import Any

from harness.checks import check, equal
from harness.suite import Suite
from harness.wait import until, until_equal

from gateway.proxy_clients import (WITHIN, Instance, b64, create_topic, kcat, media_type, offset_of, post, post_texts,
                                   read_back, refused)
from gateway.stack import Stack, running

AVRO = json.dumps({"type": "record", "name": "Visit", "namespace": "web",
                   "fields": [{"name": "page", "type": "string"}, {"name": "count", "type": "int"}]})
JSON_SCHEMA = json.dumps({"type": "object", "properties": {"count": {"type": "integer"}}})
PROTOBUF = 'syntax = "proto3"; message Visit { string page = 1; int32 count = 2; }'
VISIT = {"page": "a", "count": 3}


def framed(schema_id: int, payload: bytes) -> bytes:
    return struct.pack(">bi", 0, schema_id) + payload


def v2_plain_formats(stack: Stack) -> None:
    http, topic = stack.gateway, create_topic(stack, "proxy-plain")
    reply = post(http, topic, "binary", {"records": [{"key": b64(b"\xff"), "value": b64(b"\0\1")}, {"key": ""}]})
    offsets = [{"partition": 0, "offset": offset, "error_code": None, "error": None} for offset in (0, 1)]
    equal(reply, {"offsets": offsets, "key_schema_id": None, "value_schema_id": None}, "the response")
    post(http, topic, "json", '{"records": [{"key": "k", "value": {"sum": 19999999999999999.99}}]}')
    post(http, topic, "text", {"records": [{"value": "Grüße", "headers": [{"key": "h", "value": b64(b"v")}]}]})
    equal([record[1:4] for record in read_back(stack, topic)],
          [(b"\xff", b"\0\1", ""), (b"", None, ""), (b'"k"', b'{"sum":19999999999999999.99}', ""),
           (None, "Grüße".encode(), "h=v")], "the records")


def v2_partitions(stack: Stack) -> None:
    http, topic = stack.gateway, create_topic(stack, "proxy-partitions", 3)
    keys = [f"key-{number}" for number in range(12)]
    post(http, topic, "text", {"records": [{"key": key, "value": "http"} for key in keys]})
    kcat(stack, "-P", "-t", topic, "-K:", "-X", "partitioner=murmur2",
         given="".join(f"{k}:kcat\n" for k in keys).encode())
    records = read_back(stack, topic)
    ours, kcats = ({r.key: r.partition for r in records if r.value == value} for value in (b"http", b"kcat"))
    equal((len(ours), ours), (len(keys), kcats), "the partitions")
    reply = post(http, topic, "text", {"records": [{"value": "a", "partition": 2}, {"value": "b", "partition": 3}]})
    equal([(each["partition"], each["error_code"]) for each in reply["offsets"]], [(2, None), (None, 40402)],
          "the results of a request that partly fails")
    equal(post(http, f"{topic}/partitions/1", "text", {"records": [{"value": "c"}]})["offsets"][0]["partition"], 1,
          "the partition in the path")


def v2_schemas(stack: Stack) -> None:
    http = stack.gateway
    for format_, text, payload in [("avro", AVRO, b"\2a\6"), ("jsonschema", JSON_SCHEMA, b'{"page":"a","count":3}'),
                                   ("protobuf", PROTOBUF, b"\0\x0a\1a\x10\3")]:
        topic = create_topic(stack, f"proxy-{format_}")
        schema_id = post(http, topic, format_, {"value_schema": text, "records": [{"value": VISIT}]})["value_schema_id"]
        equal(http.call("GET", f"/subjects/{topic}-value/versions/latest")["id"], schema_id, "the registered ID")
        post(http, topic, format_, {"value_schema_id": schema_id, "records": [{"value": VISIT}, {"value": None}]})
        refused(http, "POST", f"/topics/{topic}",
                {"value_schema_id": schema_id, "records": [{"value": VISIT}, {"value": {"page": "a", "count": "x"}}]},
                42203, "records[1].value", {"Content-Type": media_type(format_)})
        equal([record.value for record in read_back(stack, topic)], [framed(schema_id, payload)] * 2 + [None], format_)
        kcat(stack, "-P", "-t", topic, "-k", "plain", given=b"no schema\n")
        reader = Instance(http, topic, {"format": format_}).assign(topic, 0)
        equal(reader.values(3), [VISIT, VISIT, None], f"the values in {format_}")
        reader.refuses("GET", "/records?timeout=60000", None, 42203, f"value at offset 3 of partition {topic}-0")
        reader.delete()


def v2_key_schemas(stack: Stack) -> None:
    http, topic = stack.gateway, create_topic(stack, "proxy-keys")
    reply = post(http, topic, "avro", {"key_schema": '"long"', "value_schema": AVRO,
                                       "records": [{"key": 7, "value": VISIT}]})
    equal(read_back(stack, topic)[0].key, framed(reply["key_schema_id"], b"\x0e"), "the key")
    http.call("POST", f"/v3/clusters/any/topics/{topic}/records",
              {"key": {"type": "STRING", "data": "plain"}, "value": {"data": VISIT}})
    reader = Instance(http, topic, {"format": "avro"}).assign(topic, 0)
    equal([record["key"] for record in reader.records(2)], [7, "plain"], "the keys")
    reader.delete()
    for format_, schema, code, words in [
        ("avro", {"value_schema": '"int"'}, 42207, "compatible"), ("avro", {"value_schema": "{"}, 42205, "value"),
        ("avro", {"value_schema_id": 999999}, 42207, "999999"), ("avro", {}, 42202, "value_schema"),
        ("protobuf", {"value_schema_id": reply["value_schema_id"]}, 42207, "AVRO"),
    ]:
        refused(http, "POST", f"/topics/{topic}", {**schema, "records": [{"value": 1}]}, code, words,
                {"Content-Type": media_type(format_)})


def v2_bad_requests(stack: Stack) -> None:
    http, topic = stack.gateway, create_topic(stack, "proxy-bad", 1, "--config", "max.message.bytes=1000")
    one = {"records": [{"value": "x"}]}
    refused(http, "POST", f"/topics/{topic}", one, 415, "application/vnd.kafka.FORMAT.v2+json")
    for path, format_, body, code, words in [
        (topic, "json", "{", 400, "not valid JSON"), (topic, "json", {"records": []}, 422, "records is empty"),
        (topic, "binary", {"records": [{"value": "x y"}]}, 42203, "base64"), ("a%20b", "json", one, 40401, "a b"),
        (f"{topic}/partitions/9", "json", one, 40402, "9"), (f"{topic}/partitions/x", "json", one, 40402, "number"),
        (topic, "text", {"records": [{"value": b64(bytes(range(256)) * 9)}]}, 413, topic),
    ]:
        refused(http, "POST", f"/topics/{path}", body, code, words, {"Content-Type": media_type(format_)})
    equal(read_back(stack, topic), [], "the records")


def v2_reads(stack: Stack) -> None:
    http, topic = stack.gateway, create_topic(stack, "proxy-reads", 2, "--config", "retention.ms=86400001")
    post_texts(http, topic, 1, "a", "b")
    [broker] = http.call("GET", "/brokers")["brokers"]
    partitions = [{"partition": partition, "leader": broker,
                   "replicas": [{"broker": broker, "leader": True, "in_sync": True}]} for partition in (0, 1)]
    check(topic in http.call("GET", "/topics"), "the topic is not listed")
    described = http.call("GET", f"/topics/{topic}")
    equal((described["name"], described["configs"]["retention.ms"], described["partitions"]),
          (topic, "86400001", partitions), "the topic")
    equal(http.call("GET", f"/topics/{topic}/partitions"), partitions, "the partitions")
    equal(http.call("GET", f"/topics/{topic}/partitions/1"), partitions[1], "one partition")
    equal(http.call("GET", f"/topics/{topic}/partitions/1/offsets"), {"beginning_offset": 0, "end_offset": 2},
          "the offsets")
    refused(http, "GET", "/topics/proxy-missing", None, 40401, "proxy-missing")
    refused(http, "GET", f"/topics/{topic}/partitions/2/offsets", None, 40402, "no partition 2")
    check("proxy-missing" not in http.call("GET", "/topics"), "a read has created a topic")


def v3_single_records(stack: Stack) -> None:
    http, topic = stack.gateway, create_topic(stack, "proxy-v3", 2, "--config", "retention.ms=-1")
    path = f"/v3/clusters/c/topics/{topic}/records"
    equal(http.call("POST", path, {"partition_id": 1, "headers": [{"name": "h", "value": b64(b"v")}],
                                   "key": {"type": "BINARY", "data": b64(b"k")}, "value": {"type": "JSON", "data": [1]},
                                   "timestamp": "2021-03-04T06:06:07.250+01:00"}),
          {"error_code": 200, "cluster_id": "c", "topic_name": topic, "partition_id": 1, "offset": 0,
           "timestamp": "2021-03-04T05:06:07.250Z", "key": {"type": "BINARY", "size": 1},
           "value": {"type": "JSON", "size": 3}}, "the report")
    equal(read_back(stack, topic), [(1, b"k", b"[1]", "h=v", 1614834367250)], "the record")

    def report(**value: Any) -> Any:
        return http.call("POST", path, {"partition_id": 0, "value": {**value, "data": VISIT}})["value"]

    first = report(type="AVRO", schema=AVRO)
    schema_id = first["schema_id"]
    equal(first, {"type": "AVRO", "subject": f"{topic}-value", "schema_id": schema_id, "schema_version": 1, "size": 8},
          "the report of a schema's text")
    equal([report(), report(schema_version=1), report(subject=f"{topic}-value")], [first] * 3, "the other reports")
    equal(report(schema_id=schema_id, subject_name_strategy="RECORD_NAME")["subject"], "web.Visit", "the subject")
    equal(report(type="AVRO", schema=AVRO, subject_name_strategy="TOPIC_RECORD_NAME")["subject"], f"{topic}-web.Visit",
          "the subject")
    equal([r.value for r in read_back(stack, topic)[:-1]], [framed(schema_id, b"\2a\6")] * 6, "the values")
    refused(http, "POST", path, {"value": {"schema_version": 2, "data": VISIT}}, 42207, "value")
    refused(http, "POST", path, {"value": {"data": {"page": 1}}}, 400, "page")
    refused(http, "POST", path, {"value": VISIT}, 400, "value.page is unknown")
    refused(http, "POST", path, {"partition_id": 2}, 40403, "2")
    refused(http, "POST", path, "", 400, "no record")


def text_record(text: str) -> str:
    return json.dumps({"value": {"type": "STRING", "data": text}})


def v3_stream(stack: Stack) -> None:
    """Each report must arrive while the request is still open."""
    http, topic = stack.gateway, create_topic(stack, "proxy-stream")
    path = f"/v3/clusters/c/topics/{topic}/records"
    connection = http.connect()
    connection.putrequest("POST", path)
    connection.putheader("Transfer-Encoding", "chunked")
    connection.endheaders()
    sock: socket.socket = connection.sock

    def send(text: str) -> None:
        sock.sendall(b"%x\r\n%s\r\n" % (len(text), text.encode()))

    second = text_record('}"{')
    send(text_record("one") + "\n" + second[:-4])
    response = connection.getresponse()
    equal((response.status, json.loads(response.readline())["offset"]), (200, 0), "the first report")
    send(second[-4:] + '{"value": oops}' + text_record("three"))
    equal([(each["error_code"], each.get("offset")) for each in (json.loads(response.readline()) for _ in range(3))],
          [(200, 1), (400, None), (200, 2)], "the next reports")
    send('{"value":')
    send("")
    equal(json.loads(response.read())["message"], "The body ends in the middle of an object.", "the last report")
    connection.close()

    texts = [f"{number:0500}" for number in range(2500)]
    reports = http.request("POST", path, "".join(map(text_record, texts)) + "]").text.splitlines()
    equal([json.loads(line).get("offset") for line in reports], [*range(3, 2503), None], "the reports of a long body")
    equal([record.value for record in read_back(stack, topic)], [t.encode() for t in ["one", '}"{', "three", *texts]],
          "the values")


def v3_stream_limits(stack: Stack) -> None:
    """Seventeen unfinished records of almost 8 MiB exceed what the gateway holds for all streams."""
    path = f"/v3/clusters/c/topics/{create_topic(stack, 'proxy-limits')}/records"
    with running(stack.new_gateway()) as gateway:
        refused(gateway, "POST", path, text_record("x" * (8 << 20)), 413, "longer than")
        unfinished = b'{"key":"' + b"x" * 8_000_000
        connections = [gateway.connect() for _ in range(17)]
        for connection in connections:
            connection.request("POST", path, unfinished, {"Content-Length": str(len(unfinished) + 1)})
        [answered, *_] = until("a refusal", WITHIN, lambda: [each for each in connections
                                                             if select.select([each.sock], [], [], 0)[0]])
        equal(json.load(answered.getresponse())["error_code"], 503, "the refusal")
        for connection in connections:
            connection.close()
        until("the bytes are free again", WITHIN, lambda: gateway.request("POST", path, unfinished).status == 400)


def v3_batch(stack: Stack) -> None:
    http, topic = stack.gateway, create_topic(stack, "proxy-batch")
    path = f"/v3/clusters/c/topics/{topic}/records:batch"
    entries = [{"id": name, "value": {"type": type_, "data": name}}
               for name, type_ in [("a", "STRING"), ("b", "XML"), ("c", "JSON")]]
    reply = http.call("POST", path, {"entries": entries}, status=207)
    equal([(each["id"], each["offset"]) for each in reply["successes"]], [("a", 0), ("c", 1)], "the successes")
    equal([(each["id"], each["error_code"]) for each in reply["failures"]], [("b", 400)], "the failures")
    refused(http, "POST", path, {"entries": [entries[0]] * 2}, 400, "entries[1].id")
    refused(http, "POST", path.replace("/c/", f"/{'c' * 256}/"), {"entries": entries}, 404, "255 bytes")
    equal([record.value for record in read_back(stack, topic)], [b"a", b'"c"'], "the values")


def growing_records(stack: Stack) -> None:
    """A default makes each empty object 500 KB long. The partition is missing, so nothing is written."""
    http, topic = stack.gateway, create_topic(stack, "proxy-growing")
    schema = json.dumps({"type": "record", "name": "Big",
                         "fields": [{"name": "text", "type": "string", "default": "x" * 500_000}]})
    refused(http, "POST", f"/topics/{topic}/partitions/9", {"value_schema": schema, "records": [{"value": {}}] * 200},
            413, "48 MiB", {"Content-Type": media_type("avro")})
    entries = [{"id": str(number), "partition_id": 9, "value": {"data": {}}} for number in range(200)]
    reply = http.call("POST", f"/v3/clusters/c/topics/{topic}/records:batch", {"entries": entries}, status=207)
    equal([each["error_code"] for each in reply["failures"]], [40403] * 100 + [413] * 100, "the failures")


def v3_reads(stack: Stack) -> None:
    """Finds every resource by the links of another, and reads it again by its own link."""
    http, name = stack.gateway, create_topic(stack, "proxy-links", 2, "--config", "retention.ms=86400002")

    def get(url: str) -> Any:
        return http.call("GET", url.removeprefix(http.url))

    def find(owner: Any, link: str, kind: str, **wanted: Any) -> Any:
        listed = get(owner[link]["related"])
        equal((listed["kind"], listed["metadata"]["self"]), (f"{kind}List", owner[link]["related"]), link)
        [found] = [each for each in listed["data"] if wanted.items() <= each.items()]
        equal((found["kind"], get(found["metadata"]["self"])), (kind, found), f"the resource in {link}")
        return found

    cluster = find({"root": {"related": f"{http.url}/v3/clusters"}}, "root", "KafkaCluster")
    broker = find(cluster, "brokers", "KafkaBroker", port=stack.node.port)
    equal(get(cluster["controller"]["related"]), broker, "the controller")
    find(broker, "configs", "KafkaBrokerConfig", name="num.partitions", broker_id=broker["broker_id"])
    equal(get(cluster["broker_configs"]["related"])["kind"], "KafkaClusterConfigList", "the cluster's configs")
    topic = find(cluster, "topics", "KafkaTopic", topic_name=name, partitions_count=2, replication_factor=1)
    find(topic, "configs", "KafkaTopicConfig", name="retention.ms", value="86400002", source="DYNAMIC_TOPIC_CONFIG")
    partition = find(topic, "partitions", "KafkaPartition", partition_id=1)
    replica = find(partition, "replicas", "KafkaReplica", is_leader=True, is_in_sync=True)
    equal([get(partition["leader"]["related"]),
           find(broker, "partition_replicas", "KafkaReplica", topic_name=name, partition_id=1)],
          [replica] * 2, "the leader")
    equal([get(each["partition_reassignments"]["related"])["data"] for each in (cluster, topic)], [[], []],
          "the reassignments")

    post_texts(http, name, 1, *"abcde")
    instance = Instance(http, "proxy%2Flinks", {"auto.commit.enable": "false"}).subscribe(name)
    until_equal("the assignment", WITHIN, instance.partitions, [0, 1], every=0.02)
    instance.commit()
    instance.commit(offset_of(name, 1, 1))
    group = find(cluster, "consumer_groups", "KafkaConsumerGroup", consumer_group_id="proxy/links", state="STABLE",
                 partition_assignor="range", is_simple=False)
    consumer = find(group, "consumers", "KafkaConsumer")
    assignment = find(consumer, "assignments", "KafkaConsumerAssignment", topic_name=name, partition_id=1)
    lag = find({"lags": {"related": group["metadata"]["self"] + "/lags"}}, "lags", "KafkaConsumerLag", partition_id=1,
               current_offset=2, log_end_offset=5, lag=3, consumer_id=consumer["consumer_id"])
    equal(get(assignment["lag"]["related"]), lag, "the assignment's lag")
    summary = get(group["lag_summary"]["related"])
    equal((summary["max_lag"], summary["total_lag"], get(summary["max_lag_consumer"]["related"]),
           get(summary["max_lag_partition"]["related"])), (3, 3, consumer, partition), "the summary")
    instance.delete()
    until("the group is empty", WITHIN, lambda: get(group["metadata"]["self"])["state"] == "EMPTY")

    base = cluster["metadata"]["self"].removeprefix(http.url)
    refused(http, "GET", "/v3/clusters/other/topics", None, 404, cluster["cluster_id"])
    for path, code in [("topics/nothing", 40403), (f"topics/{name}/partitions/2", 404), ("brokers/99/configs", 404),
                       (f"topics/{name}/configs/nothing", 404), ("consumer-groups/nothing/lags", 404)]:
        refused(http, "GET", f"{base}/{path}", None, code, "")


def run_proxy(suite: Suite, stack: Stack) -> None:
    tests = [
        ("v2 produces binary, JSON and text", v2_plain_formats),
        ("v2 chooses partitions as Java does", v2_partitions),
        ("v2 produces and consumes by schema", v2_schemas),
        ("v2 has schemas for keys, and refuses wrong schemas", v2_key_schemas),
        ("v2 refuses bad requests and writes nothing", v2_bad_requests),
        ("v2 reads topics, partitions and brokers", v2_reads),
        ("v3 produces with every choice of a schema", v3_single_records),
        ("v3 answers a stream record by record", v3_stream),
        ("v3 produces a batch whose entries fail alone", v3_batch),
        ("records that a schema makes long are limited", growing_records),
        ("v3 links all its resources", v3_reads),
    ]
    if stack.long:
        tests.append(("v3 limits the memory of its streams", v3_stream_limits))
    for name, test in tests:
        suite.run(f"proxy: {name}", functools.partial(test, stack))
