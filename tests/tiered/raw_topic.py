"""Sends single requests about one topic to a node, which may be Moldau or Apache Kafka."""

import functools
from typing import Any

from client.compare import batches, messages
from harness import wire
from harness.checks import equal
from harness.node import Node
from harness.wait import retry_while, until, until_equal
from security.peer import Peer

Values = dict[str, Any]

LATEST, EARLIEST, MAX_TIMESTAMP, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING = -1, -2, -3, -4, -5, -6
# These errors last until a leader or a coordinator is ready, or until a transaction's markers are written.
NOT_READY = {3, 5, 6, 9, 14, 15, 16, 51}
WAIT = 120  # This many seconds end a test that is stuck.


class RawTopic:
    def __init__(self, node: Node, name: str) -> None:
        self.node, self.name = node, name
        self.peer = Peer(node.port)

    def reconnect(self) -> None:
        self.peer.wire.socket.close()
        self.peer = Peer(self.node.port)

    def create(self, configs: dict[str, str], partitions: int = 1) -> int:
        return int(wire.create_topic(self.peer.wire, self.name, partitions, configs))

    def alter(self, configs: dict[str, str]) -> int:
        resource = {"ResourceType": 2, "ResourceName": self.name,
                    "Configs": [{"Name": name, "Value": value} for name, value in configs.items()]}
        return int(self.peer.ask("IncrementalAlterConfigs", 1, Resources=[resource])["Responses"][0]["ErrorCode"])

    def describe(self) -> Values:
        return dict(self.peer.ask("Metadata", 12, Topics=[{"Name": self.name}])["Topics"][0])

    def produce(self, batch: Values, transactional_id: str | None = None) -> None:
        """Appends a batch, as `batches.encode` takes it, to partition 0."""
        data = [{"Name": self.name, "PartitionData": [{"Index": 0, "Records": [batch]}]}]

        def attempt() -> int:
            answer = self.peer.ask("Produce", 12, TransactionalId=transactional_id, Acks=-1, TimeoutMs=20000,
                                   TopicData=data)
            return int(answer["Responses"][0]["PartitionResponses"][0]["ErrorCode"])
        equal(retry_while(NOT_READY, attempt), 0, f"the error of a write to {self.name}")

    def list_offset(self, timestamp: int, version: int = 11, partition: int = 0) -> Values:
        topic = {"Name": self.name, "Partitions": [{"PartitionIndex": partition, "Timestamp": timestamp}]}
        answer = self.peer.ask("ListOffsets", version, ReplicaId=-1, TimeoutMs=20000, Topics=[topic])
        return dict(answer["Topics"][0]["Partitions"][0])

    def offset(self, timestamp: int, version: int = 11, partition: int = 0) -> int:
        def ask() -> Values | None:
            answer = self.list_offset(timestamp, version, partition)
            return None if answer["ErrorCode"] in NOT_READY else answer
        answer = until(f"an offset of {self.name}", WAIT, ask)
        equal(answer["ErrorCode"], 0, f"the error of ListOffsets {version} for {timestamp}")
        return int(answer["Offset"])

    def fetch(self, offset: int, version: int = 12, bytes_max: int = 1 << 20, **more: Any) -> Values:
        """Sends one Fetch for partition 0."""
        topic = {"Topic": self.name, "TopicId": self.describe()["TopicId"],
                 "Partitions": [{"FetchOffset": offset, "PartitionMaxBytes": bytes_max}]}
        self.peer.wire.send(self.peer.frame("Fetch", version, MaxWaitMs=200, MinBytes=1, Topics=[topic], **more))
        answer = messages.decode("Fetch", version, self.peer.wire.receive()[1], batches.decode)
        return dict(answer["Responses"][0]["Partitions"][0])

    def fetch_some(self, offset: int, version: int = 12, **more: Any) -> Values:
        """Repeats a Fetch until it has records, because a read of the bucket may outlast it."""
        def ask() -> Values | None:
            answer = self.fetch(offset, version, **more)
            if answer["ErrorCode"] not in NOT_READY:
                equal(answer["ErrorCode"], 0, f"the error of Fetch {version} at offset {offset}")
            return answer if answer["Records"] else None
        return until(f"records of {self.name} at offset {offset}", WAIT, ask)

    def move_to_bucket(self) -> None:
        """Makes the topic tiered with the shortest local retention, and waits until no record is local."""
        equal(self.alter({"remote.storage.enable": "true", "local.retention.ms": "1"}), 0, f"tiering {self.name}")
        for partition in range(len(self.describe()["Partitions"])):
            until_equal(f"the local start of {self.name}-{partition}", WAIT,
                        functools.partial(self.offset, EARLIEST_LOCAL, partition=partition),
                        self.offset(LATEST, partition=partition))


class RawTransactions:
    """A transactional producer that writes to one topic."""

    def __init__(self, topic: RawTopic, transactional_id: str) -> None:
        self.topic, self.id, self.sequence = topic, transactional_id, 0
        self.identity: Values = {"ProducerId": -1, "ProducerEpoch": -1}
        topic.peer.ask("FindCoordinator", 2, Key=transactional_id, KeyType=1)
        self.ask_coordinator("InitProducerId", TransactionTimeoutMs=600000)

    def ask_coordinator(self, api: str, **values: Any) -> None:
        def attempt() -> int:
            answer = self.topic.peer.ask(api, 5, TransactionalId=self.id, **self.identity, **values)
            if answer["ErrorCode"] == 0:
                self.identity, self.sequence = {name: answer[name] for name in self.identity}, 0
            return int(answer["ErrorCode"])
        equal(retry_while(NOT_READY, attempt), 0, api)

    def write(self, value: str, time_ms: int) -> None:
        self.topic.produce({"records": [[None, value]], "time": time_ms, "transactional": True,
                            "producer": (*self.identity.values(), self.sequence)}, self.id)
        self.sequence += 1

    def end(self, commits: bool) -> None:
        """Returns when the marker is in the log."""
        end = self.topic.offset(LATEST)
        self.ask_coordinator("EndTxn", Committed=commits)
        until_equal("the end after the marker", WAIT, lambda: self.topic.offset(LATEST), end + 1)
