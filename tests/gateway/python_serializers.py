"""Confluent's Python serializers send a record of each type through a broker, with the gateway as their registry.

usage: python_serializers.py BOOTSTRAP REGISTRY_URL PASSWORD     It runs with confluent-kafka's Python."""

import json
import sys
from collections.abc import Callable
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import (
    Schema,
    SchemaReference,
    SchemaRegistryClient,
    header_schema_id_serializer,
    record_subject_name_strategy,
)
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, text_format, timestamp_pb2

BOOTSTRAP, URL, PASSWORD = sys.argv[1:]
Config = dict[str, Any]

# These register the schema, find it by lookup, find it as the latest, put its GUID into a header, and use a subject
# that names no topic.
CONFIGS: list[Config] = [
    {},
    {"auto.register.schemas": False},
    {"auto.register.schemas": False, "use.latest.version": True},
    {"schema.id.serializer": header_schema_id_serializer},
    {"normalize.schemas": True},
    {"subject.name.strategy": record_subject_name_strategy},
]

MONEY_PROTO = """name: "shop/money.proto" package: "shop" syntax: "proto3"
    message_type { name: "Money" field { name: "cents" number: 1 type: TYPE_INT64 label: LABEL_OPTIONAL } }"""
ORDER_PROTO = """name: "shop/order.proto" package: "shop" syntax: "proto3"
    dependency: ["shop/money.proto", "google/protobuf/timestamp.proto"]
    message_type { name: "First" }
    message_type { name: "ProtoOrder"
      field { name: "price" number: 1 type: TYPE_MESSAGE type_name: ".shop.Money" label: LABEL_OPTIONAL }
      field { name: "at" number: 2 type: TYPE_MESSAGE type_name: ".google.protobuf.Timestamp" label: LABEL_OPTIONAL }
    }"""


def registry(user: str) -> SchemaRegistryClient:
    """A new client has an empty cache."""
    return SchemaRegistryClient({"url": URL, "basic.auth.user.info": f"{user}:{PASSWORD}"})


def kafka(user: str) -> Config:
    return {"bootstrap.servers": BOOTSTRAP, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-512",
            "sasl.username": user, "sasl.password": PASSWORD}


def with_reference(kind: str, name: str, part: Config, whole: Config) -> Schema:
    subject = f"money.{kind.lower()}"
    registry("writer").register_schema(subject, Schema(json.dumps(part), kind))
    return Schema(json.dumps(whole), kind, [SchemaReference(name, subject, 1)])


def round_trip(topic: str, value: Any, serializer: Callable[[Config], Any], deserializer: Callable[[], Any]) -> None:
    producer = Producer(kafka("writer"))
    for config in CONFIGS:
        context = SerializationContext(topic, MessageField.VALUE, [])
        producer.produce(topic, serializer(dict(config))(value, context), headers=context.headers)
    assert producer.flush(60) == 0
    consumer = Consumer({**kafka("reader"), "group.id": "serializers", "enable.auto.commit": False,
                         "fetch.wait.max.ms": 10})
    consumer.assign([TopicPartition(topic, 0, 0)])
    for config in CONFIGS:
        message = consumer.poll(60)
        assert message is not None and not message.error(), (config, message and message.error())
        got = deserializer()(message.value(), SerializationContext(topic, MessageField.VALUE, message.headers()))
        assert got == value, (config, got)
    consumer.close()


def main() -> None:
    # The Avro deserializer refuses a value of less than six bytes, even if the ID is in a header.
    value = {"price": {"cents": 2**40}}
    avro = with_reference("AVRO", "shop.Money",
                          {"type": "record", "name": "shop.Money", "fields": [{"name": "cents", "type": "long"}]},
                          {"type": "record", "name": "shop.Order", "fields": [{"name": "price", "type": "shop.Money"}]})
    round_trip("ser.avro", value, lambda config: AvroSerializer(registry("writer"), avro, conf=config),
               lambda: AvroDeserializer(registry("reader")))

    schema = with_reference("JSON", "money.json", {"type": "object", "properties": {"cents": {"type": "integer"}}},
                            {"title": "JsonOrder", "type": "object", "properties": {"price": {"$ref": "money.json"}}})
    round_trip("ser.json", value, lambda config: JSONSerializer(schema, registry("writer"), conf=config),
               lambda: JSONDeserializer(None, schema_registry_client=registry("reader")))

    pool = descriptor_pool.Default()
    for text in (MONEY_PROTO, ORDER_PROTO):
        pool.AddSerializedFile(text_format.Parse(text, descriptor_pb2.FileDescriptorProto()).SerializeToString())
    order = message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.ProtoOrder"))
    round_trip("ser.protobuf", order(price={"cents": 2**40}, at=timestamp_pb2.Timestamp(seconds=5)),
               lambda config: ProtobufSerializer(order, registry("writer"), config),
               lambda: ProtobufDeserializer(order, {}, registry("reader")))
    print(f"3 types with {len(CONFIGS)} configurations each")


if __name__ == "__main__":
    main()
