"""The clusters that `./dev bench production` compares. With certificates, clients and nodes use TLS.

Each broker then also accepts plaintext on one port, which only probes, CreateTopics and DeleteTopics use."""

import contextlib
import json
import os
import struct
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from bench import node as nodes, pages, replicated
from bench.production import volume
from harness import deps, wire
from harness.checks import equal
from harness.ports import free_port
from harness.process import die_with_parent
from harness.wait import until
from security import keys

REPLICAS = 3
DELETE_TOPICS = 20
# By default, the files of a deleted topic would stay for a minute, and be removed during another measurement.
PROMPT_DELETION = {"log.segment.delete.delay.ms": 1000}
KAFKA_PROMPT_DELETION = PROMPT_DELETION | {"log.initial.task.delay.ms": 1000}


class Certificates:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.ca = keys.certificate(folder / "ca", "/CN=authority")
        self.server = keys.certificate(folder / "server", "/CN=server", self.ca, "DNS:localhost,IP:127.0.0.1")

    def of_node(self, name: str) -> Path:
        return keys.certificate(self.folder / name, "/CN=node", self.ca, f"URI:moldau://c/{name.replace(' ', '/')}")


class Site(NamedTuple):
    """What the clusters of one group share."""

    control: pages.Control
    certificates: Certificates | None
    volumes: Sequence[volume.Volume]  # Node N of every cluster has its data on volume N, if there are any.


class Partition(NamedTuple):
    leader: int
    in_sync_count: int


def partitions_in(metadata: bytes) -> list[Partition]:
    """Reads a Metadata v1 response about one topic."""
    reader = nodes.Reader(metadata)
    for _ in range(reader.read(">i")):
        reader.skip(4)  # The broker's ID
        reader.skip(reader.read(">h") + 4)  # Its host and port
        reader.skip(reader.read(">h"))  # Its rack
    reader.skip(4 + 4 + 2)  # The controller, the count of topics and the error
    reader.skip(reader.read(">h") + 1)  # The name, and whether the topic is internal
    partitions = []
    for _ in range(reader.read(">i")):
        reader.skip(2 + 4)  # The error and the index
        leader = reader.read(">i")
        reader.skip(4 * reader.read(">i"))  # The replicas
        partitions.append(Partition(leader, reader.read(">i")))
        reader.skip(4 * partitions[-1].in_sync_count)
    return partitions


class Cluster:
    """A subclass sets `brokers`, in the order of their IDs from 1, and `members`, which adds the controllers."""

    brokers: Sequence[Any]
    members: Sequence[Any]

    def __init__(self, folder: Path, site: Site) -> None:
        self.folder, self.site = folder, site
        self.tls_ports = [free_port() for _ in range(REPLICAS)] if site.certificates else []

    def start(self) -> None:
        raise NotImplementedError

    def end(self) -> None:
        raise NotImplementedError

    def broker_to_kill(self) -> Any:
        """Returns a broker whose process is not the active controller."""
        return self.brokers[-1]

    def restart(self, broker: Any) -> None:
        broker.start()

    @property
    def bootstrap(self) -> str:
        return ",".join(f"127.0.0.1:{port}" for port in self.tls_ports or [broker.port for broker in self.brokers])

    def put_on_volumes(self, role: str) -> None:
        """Links the data directories of nodes that do not exist yet. Their own logs stay off the volumes."""
        for number, each in enumerate(self.site.volumes, 1):
            node, data = self.folder / f"{role}-{number}", each.folder / f"{self.folder.name}-{role}"
            node.mkdir(parents=True)
            data.mkdir()
            (node / "data").symlink_to(data)

    def pids(self) -> list[int]:
        return [member.process.pid for member in self.members if member.alive()]

    def exits(self) -> str:
        return "".join(f"\n{member.name} has exited with status {member.process.returncode}:\n{member.log()[-2000:]}"
                       for member in self.members if not member.alive())

    def cpu_seconds(self) -> float:
        """Reads the processes' CPU clocks, whose resolution is finer than that of /proc."""
        return sum(time.clock_gettime((~pid << 3) | 2) for pid in self.pids())

    def context_switches(self) -> dict[Path, int]:
        """Returns the voluntary and involuntary ones of each thread."""
        counts = {}
        for path in (path for pid in self.pids() for path in Path(f"/proc/{pid}/task").glob("*/status")):
            with contextlib.suppress(OSError):  # The thread has exited.
                counts[path] = sum(int(line.split()[1]) for line in path.read_text().splitlines() if "ctxt_sw" in line)
        return counts

    def synced_disks(self) -> volume.Counters | None:
        """Writes all dirty pages, and returns the sums of the counters of the block devices."""
        os.sync()
        each = [volume.counters(folder) for folder in [each.folder for each in self.site.volumes] or [self.folder]]
        return volume.Counters(*map(sum, zip(*filter(None, each), strict=True))) if all(each) else None

    def create(self, topic: str, partitions: int, configs: Mapping[str, str]) -> None:
        with wire.Connection(self.brokers[0], timeout=120) as connection:
            error = wire.create_topic(connection, topic, partitions, {"min.insync.replicas": "2", **configs}, REPLICAS)
        equal(error, 0, f"the error of CreateTopics for {topic}")
        until(f"{topic} has leaders", 120, lambda: all(nodes.Measured.serves(b, topic) for b in self.brokers))

    def partitions(self, topic: str) -> list[Partition]:
        with wire.Connection(self.brokers[0], timeout=120) as connection:
            return partitions_in(wire.metadata(connection, [topic]))

    def await_in_sync(self, topic: str) -> None:
        until(f"all replicas of {topic} are in sync", 120,
              lambda: {each.in_sync_count for each in self.partitions(topic)} == {REPLICAS})

    def delete(self, topic: str) -> None:
        """Returns when the topic's directories are gone."""
        request = wire.array([wire.string(topic)]) + struct.pack(">i", 60_000)
        with wire.Connection(self.brokers[0], timeout=120) as connection:
            error, = struct.unpack(">h", connection.ask(DELETE_TOPICS, 1, request)[-2:])
        equal(error, 0, f"the error of DeleteTopics for {topic}")
        until(f"the files of {topic} are gone", 120, lambda: not any(
            name.startswith(f"{topic}-") for node in self.brokers for name in os.listdir(node.logs)))

    def evict(self, topic: str) -> None:
        """Writes the topic's segments to the disk, and removes them from the page cache."""
        for path in (path for node in self.brokers for path in Path(node.logs).glob(f"{topic}-[0-9]*/*.log")):
            with path.open("rb") as file:
                os.fdatasync(file)
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


class Kafka(Cluster):
    """Each of the three nodes is a broker and a controller."""

    def __init__(self, folder: Path, site: Site) -> None:
        super().__init__(folder, site)
        tls_ports = iter(self.tls_ports)

        def settings_of(port: int, controller_port: int) -> Mapping[str, object]:
            if not site.certificates:
                return KAFKA_PROMPT_DELETION
            advertised = (f"PLAINTEXT://127.0.0.1:{port},SSL://127.0.0.1:{next(tls_ports)},"
                          f"INTERNAL://127.0.0.1:{free_port()}")
            return {
                "listeners": f"{advertised},CONTROLLER://127.0.0.1:{controller_port}",
                "advertised.listeners": advertised,
                "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SSL:SSL,INTERNAL:SSL,CONTROLLER:SSL",
                "inter.broker.listener.name": "INTERNAL",
                "listener.name.internal.ssl.client.auth": "required",
                "listener.name.controller.ssl.client.auth": "required",
                "ssl.keystore.type": "PEM",
                "ssl.keystore.location": site.certificates.server / "both.pem",
                "ssl.truststore.type": "PEM",
                "ssl.truststore.location": site.certificates.ca / "ca.crt",
                **KAFKA_PROMPT_DELETION,
            }

        self.put_on_volumes("kafka")
        self.inner = replicated.KafkaCluster(str(folder), deps.kafka_lib(False), site.control, settings_of)
        self.brokers = self.members = self.inner.members

    def start(self) -> None:
        self.inner.start()

    def end(self) -> None:
        self.inner.end()

    def broker_to_kill(self) -> Any:
        quorum = json.loads(Path(self.brokers[0].logs, "__cluster_metadata-0/quorum-state").read_text())
        return self.brokers[quorum["leaderId"] % REPLICAS]  # IDs start at 1, so this is the next node.


class Moldau(Cluster):
    def __init__(self, folder: Path, site: Site, binaries: Path) -> None:
        super().__init__(folder, site)
        self.binaries = binaries
        self.put_on_volumes("broker")
        self.put_on_volumes("controller")
        self.inner = replicated.MoldauCluster(str(folder), binaries, site.control)
        self.brokers, self.members = self.inner.cluster.brokers, self.inner.cluster.members()
        for member in self.members:
            member.before_exec = die_with_parent
        for broker in self.brokers:
            broker.settings |= PROMPT_DELETION
            del broker.settings["moldau.reactors"]  # The harness sets it, and users do not.
        if site.certificates:
            for member in self.members:
                member.settings["moldau.node.tls.location"] = site.certificates.of_node(member.name)
            for broker, port in zip(self.brokers, self.tls_ports, strict=True):
                broker.settings["listeners"] += f",SSL://127.0.0.1:{port}"
                broker.settings["ssl.keystore.location"] = site.certificates.server

    def start(self) -> None:
        self.inner.start()

    def end(self) -> None:
        self.inner.end()

    def restart(self, broker: Any) -> None:
        broker.start()
        if group := self.inner.groups[self.brokers.index(broker)]:
            group.enter(broker.process.pid)


class Floor(Cluster):
    def __init__(self, folder: Path, site: Site, program: Path) -> None:
        super().__init__(folder, site)
        assert site.certificates, "the baseline replicates only over TLS"
        more = [site.certificates.server, *self.tls_ports]
        self.brokers = self.members = [nodes.Floor(str(folder / str(port)), site.control, str(program), port, more)
                                       for port in self.tls_ports]
        self.files: dict[str, set[Path]] = {}

    def start(self) -> None:
        for node in self.brokers:
            node.start()

    def end(self) -> None:
        for node in self.brokers:
            node.remove()

    def create(self, topic: str, partitions: int, configs: Mapping[str, str]) -> None:
        before = set(self.folder.glob("*/*.log"))
        for node in self.brokers:
            node.create_topic(topic, partitions)
        self.files[topic] = set(self.folder.glob("*/*.log")) - before

    def delete(self, topic: str) -> None:
        """The program cannot delete topics and keeps their files open, so only truncating them frees the disk."""
        for path in self.files.pop(topic):
            os.truncate(path, 0)
