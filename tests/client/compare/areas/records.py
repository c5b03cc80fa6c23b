"""These steps produce valid and invalid batches with every version and codec, with and without idempotence.

They also fetch records, look them up by time and by epoch, and delete them."""

from typing import Any

from client.compare import batches, messages
from client.compare.areas.fetch_sessions import FetchSession
from client.compare.areas.topics import BEGINNING, partition_of, topic
from client.compare.steps import Answer, Run, Step, Steps

LENGTH = 220  # A run has about this many steps.
TOPICS: dict[str, dict[str, str]] = {
    "plain": {},
    "watched": {},
    "small": {"max_message_bytes": "400"},
    "compacted": {"cleanup_policy": "compact"},
    "appended": {"message_timestamp_type": "LogAppendTime"},
    "gzip": {"compression_type": "gzip"},
    "uncompressed": {"compression_type": "uncompressed"},
    "late": {"message_timestamp_before_max_ms": "1000"},
}
PARTITIONS = 2


class Producer:
    """A producer tracks its sequence number for each partition, as the broker does."""

    def __init__(self, identity: str) -> None:
        self.id, self.epoch = identity, 0
        self.next: dict[tuple[str, int], int] = {}


class Records:
    def __init__(self, run: Run) -> None:
        self.run, self.rng = run, run.rng
        self.ids: dict[str, str] = {}
        self.producers: list[Producer] = []
        self.retries = batches.Retries()
        self.ends: dict[tuple[str, int], int] = {}
        # Apache Kafka still finds the timestamps of deleted records there. Moldau deliberately does not.
        self.cut: set[tuple[str, int]] = set()
        self.moment = BEGINNING

    def steps(self) -> Steps:
        for name, configs in TOPICS.items():
            self.ids[name] = yield from topic(self.run, name, PARTITIONS, **configs)
        session = FetchSession(self.run, "watched", self.ids["watched"])
        kinds = {
            self.produce: 6,
            self.count: 6,
            self.send_invalid: 2,
            self.fetch: 6,
            self.list_offsets: 5,
            self.epochs: 2,
            self.delete: 1,
            self.metadata: 1,
            self.describe_producers: 1,
            session.steps: 3,
        }
        for _ in range(LENGTH):
            yield from self.rng.choices(list(kinds), list(kinds.values()))[0]()

    # --- the parts of requests ---

    def version(self, api: str, first: int = 0) -> int:
        low, high = messages.versions(api)
        return self.rng.randint(max(low, first), high)

    def place(self) -> tuple[str, int]:
        """Picks a topic and a partition, which sometimes does not exist."""
        name = self.rng.choice([*TOPICS, "plain", "plain", "plain"]) if self.rng.random() < 0.97 else "missing"
        return name, self.rng.randrange(PARTITIONS) if self.rng.random() < 0.97 else PARTITIONS + 5

    def called(self, name: str, by_id: bool, key: str = "Name") -> dict[str, Any]:
        return {"TopicId": self.ids.get(name, "ab" * 16)} if by_id else {key: self.run.name(name)}

    def offset(self, place: tuple[str, int]) -> int:
        """Picks an offset that usually exists, but may be the log end offset or out of range on either side."""
        end = self.ends.get(place, 0)
        return self.rng.choice(
            [0, end, end + 1, self.rng.randint(0, end), self.rng.randint(0, end), max(0, end - 1), -1]
        )

    def batch(self, name: str) -> dict[str, Any]:
        rng = self.rng
        self.moment += rng.choice([0, 1, 10, 1000, -500])
        pairs = [
            [
                f"k{rng.randrange(5)}" if name == "compacted" or rng.random() < 0.8 else None,
                rng.choice([None, "", "v" * rng.randrange(1, 90), "w" * 7]),
            ]
            for _ in range(rng.choice([1, 1, 2, 5]))
        ]
        return {"records": pairs, "codec": rng.choice(batches.CODECS), "time": self.moment}

    def send(self, place: tuple[str, int], batch: list[dict[str, Any]], acks: int = -1) -> Steps:
        name, partition = place
        version = self.version("Produce", 3)
        answer = yield Step(
            "Produce",
            version,
            {
                "Acks": acks,
                "TimeoutMs": 10_000,
                "TopicData": [
                    {**self.called(name, version >= 13), "PartitionData": [{"Index": partition, "Records": batch}]}
                ],
            },
        )
        self.learn(place, partition_of(answer), len(batch[0]["records"]) if batch else 0)

    def learn(self, place: tuple[str, int], answer: Answer, count: int) -> None:
        if answer.get("ErrorCode") == "NONE" and answer["BaseOffset"] >= 0:
            self.ends[place] = max(self.ends.get(place, 0), answer["BaseOffset"] + count)

    # --- the requests ---

    def produce(self) -> Steps:
        place = self.place()
        yield from self.send(place, [self.batch(place[0])])

    def count(self) -> Steps:
        """An idempotent producer sends the next sequence number, repeats an old one, or leaves a gap."""
        if len(self.producers) < 3 and self.rng.random() < 0.3 or not self.producers:
            answer = yield Step(
                "InitProducerId",
                self.version("InitProducerId"),
                {"TransactionalId": None, "TransactionTimeoutMs": 60_000},
            )
            self.producers.append(Producer(answer["ProducerId"]))
        producer, place = self.rng.choice(self.producers), self.place()
        batch = self.batch(place[0])
        following = producer.next.get(place, 0)
        sequence = self.rng.choices(
            [following, max(0, following - self.rng.randint(1, 8)), following + 3], [8, 2, 1]
        )[0]
        epoch = producer.epoch + self.rng.choices([0, 1, -1], [20, 1, 1])[0]
        batch["producer"] = [producer.id, max(epoch, 0), sequence]
        batch = self.retries.consistent(place, batch)
        before = self.ends.get(place, 0)
        yield from self.send(place, [batch])
        if self.ends.get(place, 0) > before:
            producer.epoch = max(producer.epoch, epoch)
            producer.next[place] = sequence + len(batch["records"])

    def send_invalid(self) -> Steps:
        """Sends a batch that is rejected, or an invalid value of acks."""
        place = self.place()
        good = self.batch(place[0])
        wrong: list[dict[str, Any]] = [
            {"crc": "wrong"},
            {"magic": 1},
            {"base": 7},
            {"records": [["k", "x" * 500]]},
            {"records": [[None, "v"]]},
        ]
        if self.rng.random() < 0.2:  # Nothing else may be wrong, because a node may report either of two errors.
            yield from self.send(("plain", 0), [{**good, "codec": "none"}], self.rng.choice([2, -2]))
        elif self.rng.random() < 0.2:
            yield from self.send(place, [good, good])
        else:
            yield from self.send(place, [{**good, **self.rng.choice(wrong)}])

    def fetch(self) -> Steps:
        version = self.version("Fetch")
        name, partition = place = self.place()
        asked: dict[str, Any] = {
            "Partition": partition,
            "FetchOffset": self.offset(place),
            "PartitionMaxBytes": self.rng.choice([1, 300, 1 << 20]),
        }
        if version >= 9:
            asked["CurrentLeaderEpoch"] = self.rng.choice([-1, -1, -1, 0, 3])
        yield Step(
            "Fetch",
            version,
            {
                "MaxWaitMs": 5,
                "MinBytes": 1,
                "MaxBytes": self.rng.choice([200, 1 << 20]),
                "IsolationLevel": self.rng.randrange(2),
                "Topics": [{**self.called(name, version >= 13, "Topic"), "Partitions": [asked]}],
            },
        )

    def list_offsets(self) -> Steps:
        version = self.version("ListOffsets")
        name, partition = place = self.place()
        by_time = (
            []
            if place in self.cut
            else [
                *[-3] * (version >= 7),
                self.moment,
                self.moment + 5000,
                self.rng.randint(min(BEGINNING, self.moment), self.moment),
                0,
            ]
        )
        special = [-1, -2] + [-4] * (version >= 8) + [-5] * (version >= 9) + [-6] * (version >= 11)
        asked: dict[str, Any] = {"PartitionIndex": partition, "Timestamp": self.rng.choice([*special, *by_time])}
        if version >= 4:
            asked["CurrentLeaderEpoch"] = self.rng.choice([-1, -1, 0, 3])
        body: dict[str, Any] = {"ReplicaId": -1, "Topics": [{"Name": self.run.name(name), "Partitions": [asked]}]}
        if version >= 2:
            body["IsolationLevel"] = self.rng.randrange(2)
        yield Step("ListOffsets", version, body)

    def epochs(self) -> Steps:
        name, partition = self.place()
        asked = {
            "Partition": partition,
            "LeaderEpoch": self.rng.choice([0, 0, 1, 5, -1]),
            "CurrentLeaderEpoch": self.rng.choice([-1, -1, 0, 2]),
        }
        yield Step(
            "OffsetForLeaderEpoch",
            self.version("OffsetForLeaderEpoch"),
            {"Topics": [{"Topic": self.run.name(name), "Partitions": [asked]}]},
        )

    def delete(self) -> Steps:
        name, partition = place = self.place()
        if name == "watched":
            return
        self.cut.add(place)
        yield Step(
            "DeleteRecords",
            self.version("DeleteRecords"),
            {
                "TimeoutMs": 10_000,
                "Topics": [
                    {
                        "Name": self.run.name(name),
                        "Partitions": [{"PartitionIndex": partition, "Offset": self.offset(place)}],
                    }
                ],
            },
        )

    def metadata(self) -> Steps:
        version = self.version("Metadata")
        names = self.rng.sample([*TOPICS, "missing"], 2)
        body: dict[str, Any] = {
            "Topics": None
            if version and self.rng.random() < 0.3
            else [{**self.called(name, False), **({"TopicId": "0" * 32} if version >= 10 else {})} for name in names]
        }
        if version >= 12 and body["Topics"] and self.rng.random() < 0.5:
            body["Topics"] = [{"TopicId": self.ids.get(name, "ab" * 16), "Name": None} for name in names]
        if version >= 4:
            body["AllowAutoTopicCreation"] = False
        yield Step(
            "Metadata",
            max(version, 4) if "missing" in names else version,
            {**body, **({"AllowAutoTopicCreation": False} if "missing" in names else {})},
        )

    def describe_producers(self) -> Steps:
        name, partition = self.place()
        yield Step("DescribeProducers", 0, {"Topics": [{"Name": self.run.name(name), "PartitionIndexes": [partition]}]})


def steps(run: Run) -> Steps:
    return Records(run).steps()
