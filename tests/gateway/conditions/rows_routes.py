"""The gateway's routes that read or write records. Each row uses its route in the way that the manual describes."""

import contextlib
import http.client
import json
import socket
import time
import urllib.parse
from collections.abc import Callable, Iterator
from typing import Any

from harness.checks import Failed, check, equal
from harness.gateway import Reply
from harness.sanitizer import scaled

from gateway.conditions.cell import PARTITIONS, WITHIN, Cell, Row, key_of
from gateway.proxy_clients import Instance, media_type

PIECE = 64 << 10


@contextlib.contextmanager
def connected(cell: Cell) -> Iterator[http.client.HTTPConnection]:
    with contextlib.closing(cell.http.connect()) as connection:
        connection.connect()
        if cell.is_slow:
            connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, PIECE)
        yield connection


def request(cell: Cell, method: str, path: str, body: str = "", type_: str = "application/json") -> Reply | None:
    """Returns None if the client has gone in the middle of the request's body, or else of the response."""
    leaves = cell.interrupts()
    with connected(cell) as connection:
        connection.putrequest(method, path)
        connection.putheader("Content-Type", type_)
        connection.putheader("Content-Length", str(len(body)))
        connection.endheaders()
        sent = body[:len(body) // 2] if leaves else body
        for start in range(0, len(sent), PIECE):
            connection.send(sent[start:start + PIECE].encode())
            time.sleep(0.02 * cell.is_slow)
        if leaves and body:
            return None
        response, received = connection.getresponse(), b""
        while not leaves and (piece := response.read(PIECE)):
            received += piece
            time.sleep(0.02 * cell.is_slow)
        return None if leaves else Reply(response.status, response.headers, received)


def succeeded(reply: Reply | None) -> bool:
    """Returns false if the client has to try again."""
    check(not reply or reply.status in (200, 429, 503), f"an unexpected response: {reply and reply.text[:300]}")
    return reply is not None and reply.status == 200


def rounds(cell: Cell) -> Iterator[None]:
    deadline = time.monotonic() + scaled(WITHIN)
    while time.monotonic() < deadline:
        yield
    raise Failed(f"the reader has only {len(set(cell.received))} of {len(cell.made)} records")


# --- readers


def pages(**query: str) -> Callable[[Cell], None]:
    def read(cell: Cell) -> None:
        cursor = ""
        for _ in rounds(cell):
            parameters = urllib.parse.urlencode({"limit": cell.column.count // 4, "cursor": cursor, **query})
            reply = request(cell, "GET", f"/v1/topics/{cell.topic}/records?{parameters}")
            if reply and not cell.column.stops_a_broker:
                check(reply.status != 503 and '"unavailable":' not in reply.text, "a healthy partition is unavailable")
            if not reply or not succeeded(reply):
                continue
            page: dict[str, Any]
            if query.get("format") == "ndjson":
                page = {"records": [json.loads(line) for line in reply.text.splitlines()],
                        "cursor": reply.headers["Moldau-Cursor"], "at_end": reply.headers["Moldau-At-End"] == "true"}
            else:
                page = reply.json()
            if query.get("order") == "newest" and not cursor and page.get("unstable"):
                cell.midway()  # The page says that it begins too early, so the reader starts again.
                time.sleep(0.3)
                continue
            cell.got(record["value"] for record in page["records"])
            cursor = page["cursor"]
            if page["at_end"]:
                return

    return read


def stream(cell: Cell) -> None:
    """As a browser does, it drops an unfinished event, and connects again with the last ID."""
    last_id = ""
    for _ in rounds(cell):
        with connected(cell) as connection:
            connection.request("GET", f"/v1/topics/{cell.topic}/events?from=earliest",
                               headers={"Last-Event-ID": last_id} if last_id else {})
            response, fields = connection.getresponse(), {}
            equal(response.status, 200, "the status of the stream")
            for _, line in zip(rounds(cell), response, strict=False):
                if line != b"\n":
                    name, _, fields[name] = line.decode().removesuffix("\n").partition(": ")
                    continue
                if "data" in fields and "event" not in fields:
                    cell.got([json.loads(fields["data"])["value"]])
                last_id, fields = fields.get("id", last_id), {}
                if cell.has_all():
                    return
                if cell.interrupts():
                    break


def queue(cell: Cell) -> None:
    path = f"/v1/topics/{cell.topic}/queues/{cell.topic}/"
    query = f"from=earliest&wait=1s&limit={cell.column.count // 12}&lock={2 if cell.column.causes_repeats else 30}s"
    for _ in rounds(cell):
        reply = request(cell, "POST", f"{path}receive?{query}")
        if reply and succeeded(reply) and (records := reply.json()["records"]):
            receipts = [record["receipt"] for record in records]
            settled = cell.http.request("POST", path + "acknowledge", {"receipts": receipts})
            check(settled.status == 200 or cell.column.causes_repeats, f"acknowledging failed: {settled.text[:300]}")
            cell.got(record["value"] for record in records)
        if cell.has_all():
            return


def consumer(cell: Cell) -> None:
    """With `latest`, an added partition could lose its first records."""
    config = {"isolation.level": "read_committed", "auto.offset.reset": "latest"}
    instance = Instance(cell.http, cell.topic, config).subscribe(cell.topic)
    positions = dict.fromkeys(range(PARTITIONS), 0)

    def seek() -> None:
        instance.change("/positions", {"offsets": [{"topic": cell.topic, "partition": partition, "offset": offset}
                                                   for partition, offset in positions.items()]})

    seek()
    for _ in rounds(cell):
        reply = request(cell, "GET", f"{instance.path}/records?max_bytes={100 * cell.column.value_size}")
        if not reply:
            seek()
        elif succeeded(reply):
            positions |= {record["partition"]: record["offset"] + 1 for record in reply.json()}
            cell.got(record["value"] for record in reply.json())
        if cell.has_all():
            return instance.delete()


# --- writers


def writer(path: str, body_of: Callable[[list[str]], str], results_of: Callable[[Reply], list[Any]],
           type_: str = "application/json") -> Callable[[Cell], str | None]:
    """`results_of` gives each record's result, which has an offset or says why not."""
    def write(cell: Cell) -> str | None:
        said = None
        for values in cell.batches():
            while not (reply := request(cell, "POST", path.format(cell.topic), body_of(values), type_)):
                pass
            results = results_of(reply)
            if not results:
                check(reply.status >= 400, f"the response has no results: {reply.text[:300]}")
                results = [{**reply.json(), "may_be_written": False}] * len(values)
            for value, result in zip(values, results, strict=True):
                if result.get("offset") is not None:
                    cell.acknowledged.add(value)
                    continue
                said = result.get("message") or result["error"]
                if not result.get("may_be_written", "may have been written" in said):
                    cell.refused.add(value)
        return said

    return write


def keyed(values: list[str]) -> list[Any]:
    return [{"key": key_of(value), "value": value} for value in values]


def v3_record(value: str) -> dict[str, Any]:
    return {"key": {"type": "STRING", "data": key_of(value)}, "value": {"type": "STRING", "data": value}}


def v3_batch(values: list[str]) -> str:
    return json.dumps({"entries": [{"id": str(index), **v3_record(value)} for index, value in enumerate(values)]})


def v3_batch_results(reply: Reply) -> list[Any]:
    body = reply.json()
    return sorted(body.get("successes", []) + body.get("failures", []), key=lambda result: int(result["id"]))


V3 = "/v3/clusters/any/topics/{}/records"
ROWS = [
    Row("pages", pages()),
    Row("pages backwards", pages(order="newest"), follows=False),
    Row("a search in NDJSON", pages(contains="xx", format="ndjson")),
    Row("long polls", pages(wait="1s")),
    Row("a stream", stream),
    Row("a queue over HTTP", queue, may_repeat=True),
    Row("a v2 consumer", consumer),
    Row("v1 produce", writer("/v1/topics/{}/records?format=records", lambda values: json.dumps(keyed(values)),
                             lambda reply: reply.json().get("records", [])), writes=True),
    Row("v2 produce", writer("/topics/{}", lambda values: json.dumps({"records": keyed(values)}),
                             lambda reply: reply.json().get("offsets", []), media_type("text")), writes=True),
    # The records before the place at which a client goes away are written.
    Row("v3 produce", writer(V3, lambda values: "".join(json.dumps(v3_record(value)) for value in values),
                             lambda reply: [json.loads(line) for line in reply.text.splitlines()]),
        writes=True, may_repeat=True),
    Row("v3 batches", writer(V3 + ":batch", v3_batch, v3_batch_results), writes=True),
]
