"""In a fetch session (KIP-227), a reader names its partitions once and then only changes, and receives what is new."""

from typing import Any

from client.compare.answers import errors
from client.compare.areas.group_offsets import version_of
from client.compare.steps import Answer, Run, Step, Steps

PARTITIONS = 2
CLOSE = -1


class FetchSession:
    """The reader fetches everything, because under a size limit the order in which a node takes partitions would
    matter."""

    def __init__(self, run: Run, name: str, topic_id: str) -> None:
        self.run, self.rng = run, run.rng
        self.name, self.topic_id = run.name(name), topic_id
        self.next = [0] * PARTITIONS  # This has the next offset of each partition.
        self.told: dict[int, int] = {}  # This has the offsets that the node knows.
        self.id: Any = 0
        self.epoch = self.version = 0

    def steps(self) -> Steps:
        if not self.id:
            self.version, self.epoch, self.told = version_of(self.rng, "Fetch", 7), 0, {}
        epoch = self.epoch
        if self.id:
            epoch = self.rng.choices([self.epoch, self.epoch + 3, CLOSE], [12, 1, 1])[0]
        wanted = self.rng.sample(range(PARTITIONS), self.rng.randint(1, PARTITIONS))
        changed = [each for each in wanted if self.told.get(each) != self.next[each]]
        forgotten = [each for each in self.told if each not in wanted] if self.id and self.rng.random() < 0.3 else []
        answer = yield Step(
            "Fetch",
            self.version,
            {
                "MaxWaitMs": 5,
                "MinBytes": 1,
                "MaxBytes": 1 << 20,
                "SessionId": self.id,
                "SessionEpoch": epoch,
                "Topics": self.topic(
                    [
                        {"Partition": each, "FetchOffset": self.next[each], "PartitionMaxBytes": 1 << 20}
                        for each in changed
                    ]
                ),
                "ForgottenTopicsData": self.topic(forgotten),
            },
        )
        self.learn(answer, epoch)
        if self.id:
            self.told.update({each: self.next[each] for each in changed})
            for each in forgotten:
                del self.told[each]
        for topic in answer["Responses"]:
            for partition in topic["Partitions"]:
                for batch in partition["Records"] or []:
                    self.next[partition["PartitionIndex"]] = int(batch["Offsets"].split("-")[1]) + 1

    def topic(self, partitions: list[Any]) -> list[dict[str, Any]]:
        called = {"TopicId": self.topic_id} if self.version >= 13 else {"Topic": self.name}
        return [{**called, "Partitions": partitions}] if partitions else []

    def learn(self, answer: Answer, epoch: int) -> None:
        if epoch == CLOSE or errors({"ErrorCode": answer["ErrorCode"]}):
            self.id = 0  # The next fetch starts a new session.
        else:
            self.id, self.epoch = answer["SessionId"], self.epoch + 1
