"""Single nodes on 127.0.0.1: `moldau dev`, and Apache Kafka as the oracle."""

import base64
import http.client
import os
import urllib.request
import uuid
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from harness.deps import CLIENTS
from harness.ports import free_port
from harness.process import Process, kill_sessions, run
from harness.sanitizer import scaled

Settings = Mapping[str, Any]

# Groups form at once, and notice a dead member sooner than Kafka's defaults allow.
FAST_GROUPS = {
    "group.initial.rebalance.delay.ms": "0",
    "group.consumer.min.session.timeout.ms": "6000",
    "group.consumer.min.heartbeat.interval.ms": "1000",
}
# With several members, `moldau dev` gives them the ports that follow --port and --http-port. Controllers' HTTP ports
# begin after those of the 16 brokers that it allows.
DEV_CLIENT_PORTS, DEV_HTTP_PORTS = 16, 16 + 9


class Node(Process):
    """A process with a data directory and a client port, both of which it keeps across restarts."""

    name = "node"
    brokers_listed: tuple[int, ...] = (1,)  # The metadata may name this many brokers.

    def __init__(self, folder: str, port: int | None = None) -> None:
        super().__init__(os.path.join(folder, "node.log"))
        self.folder = folder
        self.data = os.path.join(folder, "data")
        self.logs = os.path.join(self.data, "logs")
        self.port = port or free_port()
        self.bootstrap = f"127.0.0.1:{self.port}"
        os.makedirs(self.data, exist_ok=True)

    def all_logs(self) -> list[str]:
        """Returns the log directory of each broker."""
        return [self.logs]

    def partition_folder(self, topic: str, partition: int) -> str:
        return os.path.join(self.logs, f"{topic}-{partition}")


class MoldauNode(Node):
    """A Moldau program, which has an HTTP port for probes and metrics."""

    def __init__(self, folder: str, binary: str | Path, port: int | None = None, http_port: int | None = None) -> None:
        super().__init__(folder, port)
        self.binary = os.path.abspath(binary)
        self.http_port = http_port or free_port()

    def get(self, path: str, timeout: float = 5) -> str:
        with urllib.request.urlopen(f"http://127.0.0.1:{self.http_port}{path}", timeout=scaled(timeout)) as response:
            return response.read().decode()

    def metric(self, name: str, label: str = "") -> float:
        """Returns the sum of a metric's series, or of those that have a label such as `topic="a"`."""
        lines = [line for line in self.get("/metrics").splitlines()
                 if line.split("{")[0].split(" ")[0] == name and label in line]
        return sum(float(line.rsplit(" ", 1)[1]) for line in lines)

    def is_ready(self) -> bool:
        try:
            self.get("/readyz")
        except (OSError, http.client.HTTPException):
            return False
        return True


def has_gateway(binary: str) -> bool:
    """Earlier releases have no gateway, and do not know --no-gateway."""
    return os.path.exists(os.path.join(os.path.dirname(binary), "moldau-gateway"))


class Moldau(MoldauNode):
    """`moldau dev`, which runs a gateway only if `flags` has --gateway-port.

    A change of `flags` or `settings` applies from the next start on."""

    name = "moldau"
    defaults: Settings = FAST_GROUPS

    def __init__(self, folder: str, binary: str | Path, settings: Settings | None = None, data: str | None = None,
                 flags: Sequence[str] = (), port: int | None = None) -> None:
        self.has_members = "--brokers" in flags or "--controllers" in flags
        if self.has_members:
            super().__init__(folder, binary, port or free_port(DEV_CLIENT_PORTS), free_port(DEV_HTTP_PORTS))
        else:
            super().__init__(folder, binary, port)
        self.settings, self.flags = {**self.defaults, **(settings or {})}, list(flags)
        if data:
            self.data, self.logs = data, os.path.join(data, "logs")

    def command(self) -> list[str]:
        settings = [word for key, value in self.settings.items() for word in ("--set", f"{key}={value}")]
        as_it_is = "--gateway-port" in self.flags or not has_gateway(self.binary)
        return [self.binary, "dev", "--data-dir", self.data, "--port", str(self.port), "--http-port",
                str(self.http_port), *settings, *self.flags, *([] if as_it_is else ["--no-gateway"])]

    def is_ready(self) -> bool:
        return f"moldau is listening on 127.0.0.1:{self.port} " in self.log()

    def kill(self) -> None:
        # Members die with `moldau dev`, but a moment later. A start in that moment would find their ports in use.
        if self.has_members and self.popen:
            kill_sessions([self.popen])
        super().kill()


def new_cluster_id() -> str:
    """The first letter is fixed, so that Kafka's storage tool does not take the ID for an option."""
    return "M" + base64.urlsafe_b64encode(uuid.uuid4().bytes).decode().rstrip("=")[1:]


class Kafka(Node):
    """An Apache Kafka node that is broker and controller. `lib` is the folder of jars from `deps.kafka_lib`."""

    name = "kafka"
    ready_within = 90
    jvm_flags: Sequence[str] = ("-Xmx1G",)
    defaults: Settings = {
        **FAST_GROUPS,
        "offsets.topic.num.partitions": "8",
        "transaction.state.log.num.partitions": "4",
        "share.coordinator.state.topic.num.partitions": "4",
    }

    def __init__(self, folder: str, lib: str, settings: Settings | None = None, port: int | None = None,
                 controller_port: int | None = None, cluster_id: str | None = None) -> None:
        super().__init__(folder, port)
        self.lib = lib
        self.properties = os.path.join(folder, "server.properties")
        controller = f"127.0.0.1:{controller_port or free_port()}"
        lines = {
            "node.id": "1", "process.roles": "broker,controller", "controller.quorum.voters": f"1@{controller}",
            "controller.listener.names": "CONTROLLER",
            "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
            "listeners": f"PLAINTEXT://{self.bootstrap},CONTROLLER://{controller}",
            "advertised.listeners": f"PLAINTEXT://{self.bootstrap}", "log.dirs": self.logs,
            "offsets.topic.replication.factor": "1", "transaction.state.log.replication.factor": "1",
            "transaction.state.log.min.isr": "1", "share.coordinator.state.topic.replication.factor": "1",
            "share.coordinator.state.topic.min.isr": "1", **self.defaults, **(settings or {}),
        }
        with open(self.properties, "w") as file:
            file.writelines(f"{key}={value}\n" for key, value in lines.items())
        if not os.path.exists(os.path.join(self.logs, "meta.properties")):
            run([*self.java("-Xmx256M", "-XX:TieredStopAtLevel=1"), "kafka.tools.StorageTool", "format", "-t",
                 cluster_id or new_cluster_id(), "-c", self.properties], timeout=120)

    def java(self, *flags: str) -> list[str]:
        return ["java", *flags, f"-Dlog4j2.configurationFile={CLIENTS}/kafka/log4j2.yaml", "-Dkafka.log.level=INFO",
                "-cp", os.path.join(self.lib, "*")]

    def command(self) -> list[str]:
        return [*self.java(*self.jvm_flags, "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
                           "-XX:+ExplicitGCInvokesConcurrent", "-Djava.awt.headless=true"),
                "kafka.Kafka", self.properties]

    def is_ready(self) -> bool:
        return "Kafka Server started" in self.log()
