"""The three clusters that `./dev bench production` compares. All traffic of clients and between nodes uses TLS.

Each broker also accepts plaintext on one port, which only readiness probes, CreateTopics and DeleteTopics use."""

import os
import struct
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from bench import node as nodes, pages, replicated
from harness import deps, wire
from harness.checks import equal
from harness.ports import free_port
from harness.wait import until
from security import keys

REPLICAS = 3
DELETE_TOPICS = 20
# By default, the files of a deleted topic would stay for a minute, and be removed during another measurement.
PROMPT_DELETION = {"log.segment.delete.delay.ms": 1000}


class Certificates:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.ca = keys.certificate(folder / "ca", "/CN=authority")
        self.server = keys.certificate(folder / "server", "/CN=server", self.ca, "DNS:localhost,IP:127.0.0.1")

    def of_node(self, name: str) -> Path:
        return keys.certificate(self.folder / name, "/CN=node", self.ca, f"URI:moldau://c/{name.replace(' ', '/')}")


class Cluster:
    """A subclass sets `tls_ports` and `plaintext`, the brokers whose `port` accepts plaintext."""

    tls_ports: list[int]
    plaintext: Sequence[Any]

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    @property
    def bootstrap(self) -> str:
        return ",".join(f"127.0.0.1:{port}" for port in self.tls_ports)

    def start(self) -> None:
        raise NotImplementedError

    def pids(self) -> list[int]:
        raise NotImplementedError

    def end(self) -> None:
        raise NotImplementedError

    def cpu_seconds(self) -> float:
        """Reads the processes' CPU clocks, whose resolution is finer than that of /proc."""
        return sum(time.clock_gettime((~pid << 3) | 2) for pid in self.pids())

    def create(self, topic: str, partitions: int) -> None:
        with wire.Connection(self.plaintext[0], timeout=120) as connection:
            error = wire.create_topic(connection, topic, partitions, {"min.insync.replicas": "2"}, REPLICAS)
        equal(error, 0, f"the error of CreateTopics for {topic}")
        until(f"{topic} has leaders", 120, lambda: all(nodes.Measured.serves(b, topic) for b in self.plaintext))

    def delete(self, topic: str) -> None:
        """Returns when the topic's directories are gone."""
        request = wire.array([wire.string(topic)]) + struct.pack(">i", 60_000)
        with wire.Connection(self.plaintext[0], timeout=120) as connection:
            error, = struct.unpack(">h", connection.ask(DELETE_TOPICS, 1, request)[-2:])
        equal(error, 0, f"the error of DeleteTopics for {topic}")
        until(f"the files of {topic} are gone", 120, lambda: not any(
            name.startswith(f"{topic}-") for node in self.plaintext for name in os.listdir(node.logs)))

    def evict(self, topic: str) -> None:
        """Writes the topic's segments to the disk, and removes them from the page cache."""
        for path in self.folder.glob(f"**/{topic}-[0-9]*/*.log"):
            with path.open("rb") as file:
                os.fdatasync(file)
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


class Replicated(Cluster):
    """A subclass sets `inner` to a cluster of `./dev bench replicated`, to which it adds TLS."""

    inner: Any

    def start(self) -> None:
        self.inner.start()

    def pids(self) -> list[int]:
        return list(self.inner.pids())

    def end(self) -> None:
        self.inner.end()


class Kafka(Replicated):
    def __init__(self, folder: Path, control: pages.Control, certificates: Certificates) -> None:
        super().__init__(folder)
        self.tls_ports = []

        def settings_of(port: int, controller_port: int) -> dict[str, object]:
            self.tls_ports.append(free_port())
            advertised = (f"PLAINTEXT://127.0.0.1:{port},SSL://127.0.0.1:{self.tls_ports[-1]},"
                          f"INTERNAL://127.0.0.1:{free_port()}")
            return {
                "listeners": f"{advertised},CONTROLLER://127.0.0.1:{controller_port}",
                "advertised.listeners": advertised,
                "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SSL:SSL,INTERNAL:SSL,CONTROLLER:SSL",
                "inter.broker.listener.name": "INTERNAL",
                "listener.name.internal.ssl.client.auth": "required",
                "listener.name.controller.ssl.client.auth": "required",
                "ssl.keystore.type": "PEM",
                "ssl.keystore.location": certificates.server / "both.pem",
                "ssl.truststore.type": "PEM",
                "ssl.truststore.location": certificates.ca / "ca.crt",
                **PROMPT_DELETION,
            }

        self.inner = replicated.KafkaCluster(str(folder), deps.kafka_lib(False), control, settings_of)
        self.plaintext = self.inner.members


class Moldau(Replicated):
    def __init__(self, folder: Path, control: pages.Control, certificates: Certificates, binaries: Path) -> None:
        super().__init__(folder)
        self.inner = replicated.MoldauCluster(str(folder), binaries, control)
        self.plaintext = self.inner.cluster.brokers
        self.tls_ports = [free_port() for _ in self.plaintext]
        for member in self.inner.cluster.members():
            member.settings["moldau.node.tls.location"] = certificates.of_node(member.name)
        for broker, port in zip(self.inner.cluster.brokers, self.tls_ports, strict=True):
            broker.settings["listeners"] += f",SSL://127.0.0.1:{port}"
            broker.settings |= {"ssl.keystore.location": certificates.server, **PROMPT_DELETION}


class Floor(Cluster):
    def __init__(self, folder: Path, control: pages.Control, certificates: Certificates, binaries: Path) -> None:
        super().__init__(folder)
        self.tls_ports = [free_port() for _ in range(REPLICAS)]
        more = [certificates.server, *self.tls_ports]
        self.plaintext = [nodes.Floor(str(folder / str(port)), control, str(binaries / "bench_floor"), port, more)
                          for port in self.tls_ports]
        self.files: dict[str, set[Path]] = {}

    def start(self) -> None:
        for node in self.plaintext:
            node.start()

    def create(self, topic: str, partitions: int) -> None:
        before = set(self.folder.glob("*/*.log"))
        for node in self.plaintext:
            node.create_topic(topic, partitions)
        self.files[topic] = set(self.folder.glob("*/*.log")) - before

    def delete(self, topic: str) -> None:
        """The program cannot delete topics and keeps their files open, so only truncating them frees the disk."""
        for path in self.files.pop(topic):
            os.truncate(path, 0)

    def pids(self) -> list[int]:
        return [node.process.pid for node in self.plaintext]

    def end(self) -> None:
        for node in self.plaintext:
            node.remove()
