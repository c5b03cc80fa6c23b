"""Two ways to read the same records: from a broker, and directly from the bucket. Neither looks at the records."""

import contextlib
import http.client
import os
import socket
import struct
import threading
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import wire
from harness.checks import check, equal
from harness.minio import signed_headers

FETCH_BYTES = 1 << 20  # This is the default of max.partition.fetch.bytes.
# These are the defaults of `aws s3 cp`.
DOWNLOAD_THREADS, DOWNLOAD_PART_BYTES = 10, 8 << 20
PATIENCE = 120


class PartitionReader:
    """Fetches partition 0 of a topic, one request at a time."""

    def __init__(self, port: int, topic: str) -> None:
        self.socket, self.topic = socket.create_connection(("127.0.0.1", port), timeout=PATIENCE), topic
        self.buffer = memoryview(bytearray(4 * FETCH_BYTES))

    def close(self) -> None:
        self.socket.close()

    def receive(self, size: int) -> memoryview:
        have = 0
        while have < size:
            got = self.socket.recv_into(self.buffer[have:size])
            check(got, "the broker has closed the connection, or its response is too large")
            have += got
        return self.buffer[:size]

    def fetch(self, offset: int) -> tuple[int, int]:
        """Repeats a Fetch until it has records. Returns the next offset and the size of the whole batches."""
        deadline = time.monotonic() + PATIENCE
        while time.monotonic() < deadline:
            self.socket.sendall(wire.frame(wire.FETCH, 4, wire.fetch_body(self.topic, offset, bytes_max=FETCH_BYTES)))
            answer = self.receive(int.from_bytes(self.receive(4)))
            at = 4 + 4 + 4 + 2 + len(self.topic) + 4 + 4
            error, _, _, _, _ = struct.unpack_from(">hqqii", answer, at)
            equal(error, 0, f"the error of Fetch at offset {offset}")
            at = start = at + 26
            while at + 27 <= len(answer):
                base, length, _, delta = struct.unpack_from(">qi11si", answer, at)
                if at + 12 + length > len(answer):
                    break
                offset, at = base + delta + 1, at + 12 + length
            if at > start:
                return offset, at - start
        raise TimeoutError(f"{self.topic} has no records at offset {offset}")

    def read_all(self, end: int) -> int:
        """Returns how many bytes the partition has below the offset `end`."""
        offset = total = 0
        while offset < end:
            offset, size = self.fetch(offset)
            total += size
        return total

    def read_until(self, stop: threading.Event, end: int, bytes_per_second: float) -> None:
        """Reads the partition again and again, and no faster than the given rate."""
        offset, due = 0, time.monotonic()
        while not stop.wait(max(0.0, due - time.monotonic())):
            offset, size = self.fetch(offset if offset < end else 0)
            due += size / bytes_per_second


class Downloader:
    """Gets ranges of objects over connections that it keeps."""

    def __init__(self, port: int, bucket: str) -> None:
        self.host, self.bucket, self.local = f"127.0.0.1:{port}", bucket, threading.local()

    def get(self, key: str, start: int, size: int) -> memoryview:
        if not hasattr(self.local, "connection"):
            self.local.connection = http.client.HTTPConnection(self.host, timeout=PATIENCE)
            self.local.buffer = memoryview(bytearray(DOWNLOAD_PART_BYTES))
        path = urllib.parse.quote(f"/{self.bucket}/{key}")
        headers = {**signed_headers("GET", self.host, path, ""), "range": f"bytes={start}-{start + size - 1}"}
        self.local.connection.request("GET", path, headers=headers)
        response = self.local.connection.getresponse()
        equal(response.status, 206, f"the status of GET {key}")
        part: memoryview = self.local.buffer[:size]
        equal(response.readinto(part), size, f"the size of a range of {key}")
        return part

    def download(self, objects: dict[str, int], target: Path) -> int:
        """Writes the objects, given with their sizes, into one file. Returns their size."""
        parts, total = [], 0
        for key, size in objects.items():
            parts += [(key, start, min(DOWNLOAD_PART_BYTES, size - start), total + start)
                      for start in range(0, size, DOWNLOAD_PART_BYTES)]
            total += size
        with target.open("wb") as file, ThreadPoolExecutor(DOWNLOAD_THREADS) as pool:
            list(pool.map(lambda part: os.pwrite(file.fileno(), self.get(*part[:3]), part[3]), parts))
        return total


def reading(port: int, topic: str) -> "contextlib.closing[PartitionReader]":
    return contextlib.closing(PartitionReader(port, topic))
