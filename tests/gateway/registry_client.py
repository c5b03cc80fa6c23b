"""What the tests of the schema registry share: schemas, calls, and the records of its topic."""

import json
from typing import Any, NamedTuple
from urllib.parse import quote

from harness import wire
from harness.checks import equal
from harness.cluster import Commands
from harness.gateway import HttpClient
from harness.node import Node
from harness.wait import retry_while

UNKNOWN_TOPIC, NOT_LEADER = 3, 6


def record(name: str, *fields: dict[str, Any], **more: Any) -> dict[str, Any]:
    """Returns the body of a request with an Avro record."""
    return {"schema": json.dumps({"type": "record", "name": name, "fields": fields}, separators=(",", ":")), **more}


def optional(name: str) -> dict[str, Any]:
    return {"name": name, "type": "int", "default": 0}


def path_of(subject: str, rest: str = "") -> str:
    return f"/subjects/{quote(subject, safe='')}{rest}"


def register(client: HttpClient, subject: str, body: dict[str, Any]) -> int:
    return int(client.call("POST", path_of(subject, "/versions"), body)["id"])


def refused(client: HttpClient, method: str, path: str, body: Any, code: int) -> str:
    """Checks the status and the error code, and returns the message."""
    error = client.call(method, path, body, status=code // 100 if code >= 1000 else code)
    equal(error["error_code"], code, f"the error code of {method} {path} ({error['message']})")
    return str(error["message"])


def schema_key(subject: str, version: int) -> str:
    return f'{{"keytype":"SCHEMA","subject":"{subject}","version":{version},"magic":1}}'


def schema_value(subject: str, version: int, id_: int, body: dict[str, Any]) -> str:
    return json.dumps({"subject": subject, "version": version, "id": id_, **body, "deleted": False})


class Topic(NamedTuple):
    """A topic of schemas, as another registry would use it."""

    node: Node
    commands: Commands
    name: str

    def create(self, policy: str = "compact", partitions: int = 1) -> None:
        with wire.Connection(self.node) as connection:
            equal(wire.create_topic(connection, self.name, partitions, {"cleanup.policy": policy}), 0, "CreateTopics")

    def append(self, *records: tuple[str, str | None], producer: tuple[int, int, int] = (-1, -1, -1)) -> None:
        batch = wire.batch([(key.encode(), value.encode() if value else None) for key, value in records],
                           producer=producer)
        with wire.Connection(self.node) as connection:
            error = retry_while((UNKNOWN_TOPIC, NOT_LEADER), lambda: wire.produce(connection, self.name, batch, -1)[0])
        equal(error, 0, "the error code of Produce")

    def records(self) -> list[tuple[str, str | None]]:
        """Reads uncommitted, as Confluent's registry does."""
        lines = self.commands.run("consume", self.name, "-e", "-f", "json", "--isolation", "uncommitted").splitlines()
        return [(each["key"], each["value"]) for each in map(json.loads, lines)]
