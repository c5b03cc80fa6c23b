"""Encodes and decodes every API and version with the schemas in common/wire/schema.

A structure is a dictionary with the schema's field names, bytes are Latin-1 text, and a UUID is its hexadecimal
digits."""

import os
import struct
from collections.abc import Callable
from typing import Any

from harness.tree import import_script

schema = import_script("common/wire/schema.py")

ROOT = os.path.join(os.path.dirname(schema.__file__), "schema")
NUMBERS = {
    "bool": ">?",
    "int8": ">b",
    "int16": ">h",
    "int32": ">i",
    "int64": ">q",
    "uint16": ">H",
    "uint32": ">I",
    "float64": ">d",
}
API_VERSIONS = 18  # The responses of this API have the old header in every version.
# The schemas have these versions, but Apache Kafka 4.3 does not accept them.
NOT_YET = {"ApiVersions": 5, "DeleteGroups": 3, "InitProducerId": 6, "TxnOffsetCommit": 6}
NOT_YET |= {"StreamsGroupHeartbeat": 1, "StreamsGroupDescribe": 1}

_ALL = [m for m in schema.read_all(ROOT) if m.source.startswith("api/")]
REQUESTS: dict[str, Any] = {m.name.removesuffix("Request"): m for m in _ALL if m.kind == "request"}
RESPONSES: dict[str, Any] = {m.name.removesuffix("Response"): m for m in _ALL if m.kind == "response"}


def versions(api: str) -> tuple[int, int]:
    """Returns the first and the last version that both kinds of node accept."""
    found = REQUESTS[api].versions
    return found.first, NOT_YET.get(api, found.last + 1) - 1


def varint(value: int) -> bytes:
    out = bytearray()
    while value > 0x7F:
        out.append(value & 0x7F | 0x80)
        value >>= 7
    out.append(value)
    return bytes(out)


def default(field: Any) -> Any:
    if field.default == "null":
        return None
    if field.is_array:
        return []
    if field.default is not None:
        text = field.default.strip('"')
        return text == "true" if field.type == "bool" else int(text) if field.type in NUMBERS else text
    if field.struct:
        return {}
    return 0 if field.type in NUMBERS else "0" * 32 if field.type == "uuid" else ""


class Encoder:
    """`real` turns a name such as <member 1> into its ID, and `records` encodes record batches."""

    def __init__(
        self, version: int, flexible: bool, real: Callable[[Any], Any], records: Callable[[Any], bytes]
    ) -> None:
        self.version, self.flexible, self.real, self.records = version, flexible, real, records

    def length(self, count: int | None, short: bool = False) -> bytes:
        """Encodes a length, where None stands for null."""
        if self.flexible:
            return varint(0 if count is None else count + 1)
        return struct.pack(">h" if short else ">i", -1 if count is None else count)

    def single(self, field: Any, value: Any) -> bytes:
        if field.struct:
            there = struct.pack(">b", -1 if value is None else 1) if field.nullable.has(self.version) else b""
            return there if value is None else there + self.fields(field.struct.fields, value)
        value = self.real(value)
        if field.type in NUMBERS:
            return struct.pack(NUMBERS[field.type], value)
        if field.type == "uuid":
            return bytes.fromhex(value)
        if value is None:
            return self.length(None, field.type == "string")
        data = (
            self.records(value)
            if field.type == "records"
            else value.encode("utf-8" if field.type == "string" else "latin-1")
        )
        return self.length(len(data), field.type == "string") + data

    def value(self, field: Any, value: Any) -> bytes:
        if not field.is_array:
            return self.single(field, value)
        if value is None:
            return self.length(None)
        return self.length(len(value)) + b"".join(
            self.fields(field.struct.fields, each) if field.struct else self.single(field, each) for each in value
        )

    def fields(self, fields: list[Any], values: dict[str, Any]) -> bytes:
        unknown = set(values) - {field.name for field in fields if field.versions.has(self.version)}
        if unknown:
            raise ValueError(f"version {self.version} has no {sorted(unknown)}")
        out, tagged = b"", []
        for field in fields:
            if field.versions.has(self.version):
                if field.tag is None:
                    out += self.value(field, values.get(field.name, default(field)))
                elif field.name in values:
                    tagged.append((field.tag, self.value(field, values[field.name])))
        if self.flexible:
            out += varint(len(tagged)) + b"".join(
                varint(tag) + varint(len(data)) + data for tag, data in sorted(tagged)
            )
        return out


class Decoder:
    """`records` decodes record batches."""

    def __init__(self, data: bytes, version: int, flexible: bool, records: Callable[[bytes], Any]) -> None:
        self.data, self.at = data, 0
        self.version, self.flexible, self.records = version, flexible, records

    def take(self, size: int) -> bytes:
        if size < 0 or self.at + size > len(self.data):
            raise ValueError(f"{size} bytes wanted at {self.at} of {len(self.data)}")
        self.at += size
        return self.data[self.at - size : self.at]

    def number(self, form: str) -> Any:
        return struct.unpack(form, self.take(struct.calcsize(form)))[0]

    def varint(self) -> int:
        value = shift = 0
        while True:
            byte = self.take(1)[0]
            value |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                return value

    def length(self, short: bool = False) -> int:
        """Decodes a length, which is -1 for null."""
        return self.varint() - 1 if self.flexible else self.number(">h" if short else ">i")

    def single(self, field: Any) -> Any:
        if field.struct:
            if field.nullable.has(self.version) and self.number(">b") < 0:
                return None
            return self.fields(field.struct.fields)
        if field.type in NUMBERS:
            return self.number(NUMBERS[field.type])
        if field.type == "uuid":
            return self.take(16).hex()
        size = self.length(field.type == "string")
        if size < 0:
            return None
        data = self.take(size)
        return (
            self.records(data)
            if field.type == "records"
            else data.decode("utf-8" if field.type == "string" else "latin-1")
        )

    def value(self, field: Any) -> Any:
        if not field.is_array:
            return self.single(field)
        count = self.length()
        if count < 0:
            return None
        return [self.fields(field.struct.fields) if field.struct else self.single(field) for _ in range(count)]

    def fields(self, fields: list[Any]) -> dict[str, Any]:
        here = [field for field in fields if field.versions.has(self.version)]
        values = {field.name: self.value(field) for field in here if field.tag is None}
        if self.flexible:
            tagged = {field.tag: field for field in here if field.tag is not None}
            for _ in range(self.varint()):
                tag, size = self.varint(), self.varint()
                end = self.at + size
                if tag in tagged:
                    values[tagged[tag].name] = self.value(tagged[tag])
                self.at = end
        return values


def encode(
    api: str, version: int, values: dict[str, Any], real: Callable[[Any], Any], records: Callable[[Any], bytes]
) -> bytes:
    """Returns the body of a request, preceded by the tagged fields of the header in flexible versions."""
    message = REQUESTS[api]
    flexible = message.flexible_in(version)
    return (b"\0" if flexible else b"") + Encoder(version, flexible, real, records).fields(message.fields, values)


def decode(api: str, version: int, data: bytes, records: Callable[[bytes], Any]) -> dict[str, Any]:
    """Decodes a response from after its correlation ID. Raises ValueError if bytes are missing or left over."""
    message = RESPONSES[api]
    flexible = message.flexible_in(version)
    decoder = Decoder(data, version, flexible, records)
    if flexible and message.key != API_VERSIONS:
        decoder.varint()
    values = decoder.fields(message.fields)
    if decoder.at != len(data):
        raise ValueError(f"{len(data) - decoder.at} bytes after the end of {api} {version}")
    return values
