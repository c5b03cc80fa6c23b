"""A client of the REST Proxy API, and kcat as an independent reader and writer."""

import base64
import subprocess
from typing import Any, NamedTuple

from harness import deps
from harness.checks import check, equal
from harness.gateway import Headers, HttpClient
from harness.wait import until

from gateway.stack import Stack

WITHIN = 90


def media_type(format_: str) -> str:
    return f"application/vnd.kafka.{format_}.v2+json"


def b64(data: bytes) -> str:
    return base64.b64encode(data).decode()


def refused(http: HttpClient, method: str, path: str, body: Any, code: int, words: str,
            headers: Headers | None = None) -> None:
    """Checks that a request fails with this code, and that the message has these words."""
    error = http.call(method, path, body, headers, status=code // 100 if code > 999 else code)
    equal(error["error_code"], code, f"the code of {method} {path} ({error})")
    check(words in error["message"], f"{method} {path}: {words!r} is not in {error['message']!r}")


def create_topic(stack: Stack, name: str, partitions: int = 1, *options: str) -> str:
    """Returns the name once every partition answers."""
    stack.commands.run("topic", "create", name, "--partitions", str(partitions), *options)
    paths = [f"/topics/{name}/partitions/{partition}/offsets" for partition in range(partitions)]
    until(name, WITHIN, lambda: all(stack.gateway.request("GET", path).status == 200 for path in paths), every=0.02)
    return name


def post(http: HttpClient, path: str, format_: str, body: Any, status: int = 200) -> Any:
    return http.call("POST", f"/topics/{path}", body, {"Content-Type": media_type(format_)}, status)


def post_texts(http: HttpClient, topic: str, partition: int, *texts: str) -> None:
    reply = post(http, f"{topic}/partitions/{partition}", "text", {"records": [{"value": text} for text in texts]})
    equal([each["error"] for each in reply["offsets"]], [None] * len(texts), "the errors of the records")


class Stored(NamedTuple):
    partition: int
    key: bytes | None
    value: bytes | None
    headers: str
    timestamp: int


def kcat(stack: Stack, *arguments: str, given: bytes = b"") -> bytes:
    command = [deps.kcat(False), "-q", "-b", stack.node.bootstrap, "-X", "fetch.wait.max.ms=10", *arguments]
    result = subprocess.run(command, input=given, capture_output=True, timeout=WITHIN)
    equal(result.returncode, 0, f"the exit status of kcat ({result.stderr.decode(errors='replace')})")
    return result.stdout


def read_back(stack: Stack, topic: str) -> list[Stored]:
    """Returns the topic's records in the order of their partitions and offsets."""
    rest = kcat(stack, "-C", "-e", "-t", topic, "-f", r"%p %T %K %S %h\n%k%s")
    records = []
    while rest:
        line, rest = rest.split(b"\n", 1)
        partition, timestamp, key_size, value_size, headers = line.decode().split(" ", 4)
        parts: list[bytes | None] = []
        for size in int(key_size), int(value_size):
            parts.append(rest[:size] if size >= 0 else None)
            rest = rest[max(size, 0):]
        records.append(Stored(int(partition), parts[0], parts[1], headers, int(timestamp)))
    return sorted(records, key=lambda record: record.partition)


def partitions_of(topic: str, *partitions: int) -> dict[str, Any]:
    return {"partitions": [{"topic": topic, "partition": partition} for partition in partitions]}


def offset_of(topic: str, partition: int, offset: int, **more: Any) -> dict[str, Any]:
    return {"offsets": [{"topic": topic, "partition": partition, "offset": offset, **more}]}


class Instance:
    """A consumer instance. By default it reads text from the earliest offset."""

    def __init__(self, http: HttpClient, group: str, config: dict[str, Any] | None = None) -> None:
        self.http = http
        created = http.call("POST", f"/consumers/{group}", {"format": "text", "auto.offset.reset": "earliest",
                                                            **(config or {})})
        check(created["base_uri"].startswith(http.url + "/"), f"{created} does not name {http.url}")
        self.path = created["base_uri"].removeprefix(http.url)

    def change(self, rest: str, body: Any = None, method: str = "POST") -> None:
        self.http.call(method, self.path + rest, body, status=204)

    def get(self, rest: str, body: Any = None) -> Any:
        return self.http.call("GET", self.path + rest, body)

    def subscribe(self, *topics: str) -> "Instance":
        self.change("/subscription", {"topics": topics})
        return self

    def assign(self, topic: str, *partitions: int) -> "Instance":
        self.change("/assignments", partitions_of(topic, *partitions))
        return self

    def commit(self, body: Any = None) -> None:
        self.http.call("POST", self.path + "/offsets", body)

    def delete(self) -> None:
        self.change("", method="DELETE")

    def refuses(self, method: str, rest: str, body: Any, code: int, words: str) -> None:
        refused(self.http, method, self.path + rest, body, code, words)

    def partitions(self) -> list[int]:
        return [each["partition"] for each in self.get("/assignments")["partitions"]]

    def committed(self) -> dict[int, int]:
        return {each["partition"]: each["offset"] for each in self.get("/offsets")["offsets"]}

    def records(self, count: int, query: str = "") -> list[Any]:
        """Polls until it has at least `count` records."""
        found: list[Any] = []

        def poll() -> bool:
            found.extend(self.get(f"/records?{query}"))
            return len(found) >= count

        until(f"{count} records", WITHIN, poll, every=0, explain=lambda: f"got {found}")
        return found

    def values(self, count: int, query: str = "") -> list[Any]:
        return [record["value"] for record in self.records(count, query)]
