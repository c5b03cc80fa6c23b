"""Encodes record batches from plain values, and decodes them from responses.

Compressed data is only wrapped in stored blocks, which needs no codec and which every decompressor accepts."""

import struct
import zlib
from collections.abc import Callable
from typing import Any

from client.compare.messages import varint
from harness import wire

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
TRANSACTIONAL, CONTROL, APPEND_TIME = 0x10, 0x20, 0x08
HEAD = 61  # A batch has this many bytes before its records.
SNAPPY = b"\x82SNAPPY\0" + struct.pack(">ii", 1, 1)
LZ4 = b"\x04\x22\x4d\x18\x60\x40\x82"
ZSTD = b"\x28\xb5\x2f\xfd\x00\x38"


def wrapped(codec: str, data: bytes) -> bytes:
    if codec == "gzip":
        packer = zlib.compressobj(6, zlib.DEFLATED, 31)
        return packer.compress(data) + packer.flush()
    if codec == "snappy":
        chunk = varint(len(data)) + bytes([61 << 2]) + struct.pack("<H", len(data) - 1) + data
        return SNAPPY + struct.pack(">i", len(chunk)) + chunk
    if codec == "lz4":
        return LZ4 + struct.pack("<I", len(data) | 1 << 31) + data + bytes(4)
    if codec == "zstd":
        return ZSTD + (len(data) << 3 | 1).to_bytes(3, "little") + data
    return data


def unwrapped(codec: str, data: bytes) -> bytes | None:
    """Returns the wrapped data, or None if another program really compressed it."""
    if codec == "none":
        return data
    if codec == "gzip":
        return zlib.decompress(data, 31)
    if codec == "snappy" and data.startswith(SNAPPY):
        at = len(SNAPPY) + 4
        while data[at] & 0x80:
            at += 1
        return data[at + 4 :] if data[at + 1] == 61 << 2 else None
    if codec == "lz4" and data.startswith(LZ4) and data[len(LZ4) + 3] & 0x80:
        return data[len(LZ4) + 4 : -4]
    if codec == "zstd" and data.startswith(ZSTD):
        return data[len(ZSTD) + 3 :]
    return None


def encode(description: Any, real: Callable[[Any], Any]) -> bytes:
    """Encodes a list of batches.

    A batch has the keys records (pairs of texts or None), codec, time, producer (ID, epoch, sequence) and
    transactional. The keys crc, count, magic and base make it invalid."""
    out = b""
    for each in description:
        codec = each.get("codec", "none")
        pairs = [tuple(None if part is None else part.encode() for part in pair) for pair in each["records"]]
        plain = b"".join(wire.record(i, key, value) for i, (key, value) in enumerate(pairs))
        identity, epoch, sequence = each.get("producer", (-1, -1, -1))
        out += wire.batch(
            pairs,
            CODECS.index(codec) | (TRANSACTIONAL if each.get("transactional") else 0),
            wrapped(codec, plain),
            each.get("count"),
            each.get("magic", 2),
            each.get("base", 0),
            "crc" in each,
            (real(identity), epoch, sequence),
            each["time"],
        )
    return out


def decode(data: bytes) -> list[dict[str, Any]]:
    """Decodes the complete batches of a fetch response, and ignores a truncated one at its end."""
    found, at = [], 0
    while at + HEAD <= len(data):
        base, size = struct.unpack_from(">qi", data, at)
        end = at + 12 + size
        if end > len(data):
            break
        attributes, last, _, latest, producer, epoch, sequence, count = struct.unpack_from(">hiqqqhii", data, at + 21)
        codec = CODECS[attributes & 7]
        batch = {
            "Offsets": f"{base}-{base + last}",
            "Count": count,
            "Codec": codec,
            "ProducerId": producer,
            "ProducerEpoch": epoch,
            "Sequence": sequence,
        }
        if attributes & TRANSACTIONAL:
            batch["Transactional"] = True
        plain = unwrapped(codec, data[at + HEAD : end])
        if attributes & CONTROL:
            batch["Control"] = "commit" if plain is not None and str(_pairs(plain)[0][0])[3:4] == "\1" else "abort"
        else:
            batch["Time"] = "of the append" if attributes & APPEND_TIME else latest
            batch["Records"] = "compressed" if plain is None else _pairs(plain)
        found.append(batch)
        at = end
    return found


def _pairs(data: bytes) -> list[list[str | None]]:
    """Decodes the keys and values of the records."""
    found, at = [], 0

    def number() -> int:
        nonlocal at
        value = shift = 0
        while True:
            byte = data[at]
            at += 1
            value |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                return value >> 1 ^ -(value & 1)

    def text() -> str | None:
        nonlocal at
        size = number()
        at += max(size, 0)
        return None if size < 0 else data[at - size : at].decode("latin-1")

    while at < len(data):
        size = number()
        end = at + size
        at += 1
        number(), number()
        found.append([text(), text()])
        at = end
    return found


class Retries:
    """Gives a batch that repeats a producer's sequences the records that it had before, as a real retry has. Moldau
    refuses other records under those sequences, and Apache Kafka acknowledges them without writing them."""

    def __init__(self) -> None:
        self.first: dict[tuple[Any, ...], dict[str, Any]] = {}

    def consistent(self, place: tuple[str, int], batch: dict[str, Any]) -> dict[str, Any]:
        return self.first.setdefault((place, *batch["producer"], len(batch["records"])), batch)
