"""Serializers in JavaScript, Go and Java use the gateway as their schema registry. These tests need --long.

Each program in clients/ reads a JSON object with `library`, `url`, `user`, `password`, the Protobuf `descriptors` and
`steps`. A step has an `action`, a schema `type`, a `topic` and the text of a `schema`, which Confluent's serializers in
JavaScript and Go ignore because they derive their own. The actions `register`, `lookup` and `latest` find the schema's
ID in that way and serialize `value`, and the action `read` deserializes `bytes`. Every step uses a new client. The
program prints an array with `bytes`, `value` or `error` for each step. Bytes are in Base64."""

import base64
import functools
import json
import os
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from gateway.records_client import new_topic
from gateway.registry_client import path_of, register
from gateway.stack import Stack
from harness import deps
from harness.checks import check, equal
from harness.gateway import HttpClient
from harness.process import run
from harness.suite import Suite
from harness.wait import until
from security.secured_node import PASSWORD, acl

SOURCES = Path(__file__).with_name("clients")
Json = dict[str, Any]
ORDER = {"name": "Zoë", "price": {"cents": 1999}}


def avro_order(name: str, price: Json | str) -> str:
    fields = [{"name": "name", "type": name}, {"name": "price", "type": price}]
    return json.dumps({"type": "record", "name": "Order", "namespace": "shop", "fields": fields})


def json_order(name: str, price: Json) -> str:
    return json.dumps({"type": "object", "properties": {"name": {"type": name}, "price": price}})


def proto_order(name: str, money: str) -> str:
    """Order is the second message, so that records need a message index."""
    order = f"message Order {{ {name} name = 1; Money price = 2; }}"
    return f'syntax = "proto3"; package shop; message First {{}} {order} {money}'


def proto_field(name: str, number: int, type_: str, **more: str) -> Json:
    return {"name": name, "jsonName": name, "number": number, "type": type_, "label": "LABEL_OPTIONAL", **more}


class Texts(NamedTuple):
    """`whole` contains `money`, and `referring` refers to it as `reference`. In `conflicting`, a name is a number."""

    whole: str
    conflicting: str
    referring: str
    reference: str
    money: str


AVRO_MONEY = {"type": "record", "name": "Money", "namespace": "shop", "fields": [{"name": "cents", "type": "int"}]}
JSON_MONEY = {"type": "object", "properties": {"cents": {"type": "integer"}}}
PROTO_MONEY = "message Money { int32 cents = 1; }"
TEXTS = {
    "AVRO": Texts(avro_order("string", AVRO_MONEY), avro_order("int", AVRO_MONEY), avro_order("string", "shop.Money"),
                  "shop.Money", json.dumps(AVRO_MONEY)),
    "JSON": Texts(json_order("string", JSON_MONEY), json_order("integer", JSON_MONEY),
                  json_order("string", {"$ref": "money.json"}), "money.json",
                  json.dumps({"$id": "money.json", **JSON_MONEY})),
    "PROTOBUF": Texts(proto_order("string", PROTO_MONEY), proto_order("int32", PROTO_MONEY),
                      proto_order("string", 'import "shop/price.proto";'), "shop/price.proto",
                      f'syntax = "proto3"; package shop; {PROTO_MONEY}'),
}
DESCRIPTORS = {"file": [
    {"name": "shop/price.proto", "package": "shop", "syntax": "proto3",
     "messageType": [{"name": "Money", "field": [proto_field("cents", 1, "TYPE_INT32")]}]},
    {"name": "shop/order.proto", "package": "shop", "syntax": "proto3", "dependency": ["shop/price.proto"],
     "messageType": [{"name": "First"}, {"name": "Order", "field": [
         proto_field("name", 1, "TYPE_STRING"), proto_field("price", 2, "TYPE_MESSAGE", typeName=".shop.Money")]}]},
]}


def javascript() -> list[str]:
    node, folder = deps.npm_packages("serializers-js", str(SOURCES / "js"), scripts=[SOURCES / "js/serializers.mjs"])
    return [node, os.path.join(folder, "serializers.mjs")]


def go() -> list[str]:
    """Confluent's serializers import its Kafka client, which links the librdkafka that comes with the module."""
    return [deps.go_program("serializers-go", str(SOURCES / "go"), cgo=True)]


def java() -> list[str]:
    deps.require_java()
    class_path = deps.compiled(deps.fetched("flink"), "serializers-java", str(SOURCES / "java"))
    return ["java", "-XX:TieredStopAtLevel=1", "-cp", class_path, "FlinkFormat"]


class Library(NamedTuple):
    name: str
    command: Callable[[], list[str]]
    types: tuple[str, ...] = tuple(TEXTS)

    def perform(self, gateway: HttpClient, steps: list[Json], user: str = "") -> list[Json]:
        job = {"library": self.name, "url": gateway.url, "user": user, "password": PASSWORD, "descriptors": DESCRIPTORS,
               "steps": steps}
        results: list[Json] = json.loads(run(self.command(), timeout=300, stdin=json.dumps(job)).out)
        equal(len(results), len(steps), f"the number of results of {self.name}")
        return results

    def collect(self, member: str, gateway: HttpClient, steps: list[Json], user: str = "") -> list[Any]:
        """Returns one member of each result, and fails if a result does not have it."""
        results = self.perform(gateway, steps, user)
        lacking = [f"{each['action']} {each['topic']}: {result}" for each, result in zip(steps, results, strict=True)
                   if member not in result]
        check(not lacking, "\n".join([f"these steps of {self.name} gave no {member}:", *lacking]))
        return [result[member] for result in results]

    def reads(self, gateway: HttpClient, written: list[Json], user: str = "") -> int:
        """Checks each record that has one of the library's types, and returns their number."""
        steps = [each | {"action": "read"} for each in written if each["type"] in self.types]
        equal(self.collect("value", gateway, steps, user), [ORDER] * len(steps), f"what {self.name} reads")
        return len(steps)

    def writes(self, gateway: HttpClient, steps: list[Json], user: str = "") -> list[Json]:
        """Returns the steps with their bytes."""
        records = self.collect("bytes", gateway, steps, user)
        return [each | {"bytes": record} for each, record in zip(steps, records, strict=True)]


# KafkaJS's library writes Protobuf without the message index of Confluent's format, and Flink's format has only Avro.
LIBRARIES = [Library("confluent-js", javascript), Library("kafkajs", javascript, ("AVRO", "JSON")),
             Library("confluent-go", go), Library("franz-go", go), Library("flink", java, ("AVRO",))]


def step(action: str, type_: str, prefix: str) -> Json:
    return {"action": action, "type": type_, "topic": f"{prefix}.{type_.lower()}", "schema": TEXTS[type_].whole,
            "value": ORDER}


def subject_of(each: Json) -> str:
    return f"{each['topic']}-value"


def register_with_reference(gateway: HttpClient, each: Json) -> None:
    texts, part = TEXTS[each["type"]], f"{each['topic']}.money"
    register(gateway, part, {"schemaType": each["type"], "schema": texts.money})
    register(gateway, subject_of(each), {"schemaType": each["type"], "schema": texts.referring,
                                         "references": [{"name": texts.reference, "subject": part, "version": 1}]})


def registers_and_looks_up(stack: Stack, library: Library) -> None:
    gateway, prefix = stack.gateway, f"own.{library.name}"
    written = library.writes(gateway, [step(action, type_, prefix) for type_ in library.types
                                       for action in ("register", "register", "lookup", "latest")])
    for each in written:
        latest = gateway.call("GET", path_of(subject_of(each), "/versions/latest"))
        equal((latest["version"], latest.get("schemaType", "AVRO")), (1, each["type"]), f"the version of {each}")
        equal(base64.b64decode(each["bytes"])[:5], b"\0" + latest["id"].to_bytes(4, "big"), f"the prefix of {each}")
    library.reads(gateway, written)


def reports_refusals(stack: Stack, library: Library) -> None:
    gateway = stack.gateway
    steps = [step(action, type_, f"refused.{library.name}") for type_ in library.types
             for action in ("register", "lookup")]
    for each in steps:
        register(gateway, subject_of(each), {"schemaType": each["type"], "schema": TEXTS[each["type"]].conflicting})
    for each, error in zip(steps, library.collect("error", gateway, steps), strict=True):
        words = "incompatible" if each["action"] == "register" else "not found"
        check(words in error, f"{words!r} is not in the error of {each['action']} {each['topic']}: {error}")
        equal(gateway.call("GET", path_of(subject_of(each), "/versions")), [1], f"the versions of {each['topic']}")


def uses_credentials(stack: Stack, library: Library) -> None:
    """The writer has only Write on its topics, the reader only Read, and the outsider nothing."""
    secured, prefix = stack.secured, f"basic.{library.name}"
    writer, reader, outsider = (f"{library.name}-{role}" for role in ("writer", "reader", "outsider"))
    secured.node.add_users(writer, reader, outsider)
    secured.node.allow(acl(writer, "Write", "topic", f"{prefix}.*"), acl(reader, "Read", "topic", f"{prefix}.*"))
    # A user may create the subject of an imported Protobuf file only if it may write to a topic that exists.
    secured.node.add_topic(f"{prefix}.exists")
    until("the users have their ACLs", 60, lambda: [secured.user(user).request("GET", f"/config/{prefix}.x-key").status
                                                    for user in (writer, reader, outsider)] == [404, 404, 403])
    steps = [step("register", type_, prefix) for type_ in library.types]
    written = library.writes(secured.gateway, steps, writer)
    library.reads(secured.gateway, written, reader)
    steps += [each | {"action": "read"} for each in written]
    for error in library.collect("error", secured.gateway, steps, outsider):
        check("is denied" in error, f"the error does not name the cause: {error}")


def read_each_other(stack: Stack) -> str:
    """Each library and the gateway write records, also by schemas with references, and all of them read those."""
    gateway, written = stack.gateway, []
    for library in LIBRARIES:
        referring = [step("latest", type_, f"referring.{library.name}") for type_ in library.types]
        for each in referring:
            register_with_reference(gateway, each)
        own = [step("register", type_, f"mixed.{library.name}") for type_ in library.types]
        written += library.writes(gateway, own + referring)
    topic = new_topic(gateway, stack.commands, "serializers.mixed")
    topic.add(*({"value_base64": each["bytes"]} for each in written))
    for type_ in TEXTS:
        written.append(each := step("latest", type_, "referring.gateway"))
        register_with_reference(gateway, each)
        topic.post(ORDER, value_schema="latest", value_subject=subject_of(each),
                   value_message="shop.Order" if type_ == "PROTOBUF" else None)
    until("all records can be read", 60, lambda: len(topic.records()) == len(written))
    for each, plain, decoded in zip(written, topic.records(), topic.records(decode="true"), strict=True):
        equal((decoded.get("value"), decoded.get("value_error")), (ORDER, None), f"the record of {each['topic']}")
        each["bytes"] = plain.get("value_base64") or base64.b64encode(plain["value"].encode()).decode()
    return f"{len(written)} records were read {sum(library.reads(gateway, written) for library in LIBRARIES)} times"


def run_other_serializers(suite: Suite, stack: Stack) -> None:
    if not stack.long:
        return
    for library in LIBRARIES:
        for test in (registers_and_looks_up, reports_refusals, uses_credentials):
            suite.run(f"other serializers: {library.name} {test.__name__.replace('_', ' ')}",
                      functools.partial(test, stack, library))
    suite.run("other serializers: all read each other", lambda: read_each_other(stack))
