"""A cluster of moldau-controller and moldau-broker processes on 127.0.0.1, each with its own configuration file."""

import os
import subprocess
from pathlib import Path
from typing import Any

from harness.checks import equal
from harness.node import MoldauNode, Settings
from harness.ports import free_port
from harness.process import start_together
from harness.sanitizer import scaled


class Member(MoldauNode):
    """A change of `settings` applies from the next start on."""

    ready_within = 30

    def __init__(self, folder: str, binary: str, role: str, id_: int, voters: str) -> None:
        super().__init__(folder, binary)
        self.name, self.id = f"{role} {id_}", id_
        self.config = os.path.join(folder, "config.yaml")
        self.settings: dict[str, Any] = {
            "moldau.http.listen": f"127.0.0.1:{self.http_port}", "moldau.data.dir": self.data, "node.id": id_,
            "controller.quorum.voters": voters}

    def command(self) -> list[str]:
        with open(self.config, "w") as file:
            file.writelines(f'{key}: "{value}"\n' for key, value in self.settings.items())
        return [self.binary, "--config", self.config, "--log-level", "info", "--log-format", "text"]


class Controller(Member):
    def __init__(self, folder: str, binary: str, id_: int, grpc: int, voters: str) -> None:
        super().__init__(folder, binary, "controller", id_, voters)
        self.settings |= {"moldau.grpc.listen": f"127.0.0.1:{grpc}", "log.dirs": self.data}


class Broker(Member):
    def __init__(self, folder: str, binary: str, id_: int, voters: str, settings: Settings) -> None:
        super().__init__(folder, binary, "broker", id_, voters)
        self.internal = free_port()
        self.settings |= {
            "listeners": f"PLAINTEXT://{self.bootstrap},INTERNAL://127.0.0.1:{self.internal}",
            "inter.broker.listener.name": "INTERNAL", "log.dirs": self.logs, "moldau.reactors": "2",
            "group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "8", **settings}


class Cluster:
    def __init__(self, folder: str, binaries: str | Path, brokers: int = 3, controllers: int = 3,
                 settings: Settings | None = None) -> None:
        ports = {number: free_port() for number in range(1, controllers + 1)}
        voters = ",".join(f"{number}@127.0.0.1:{port}" for number, port in ports.items())
        self.controllers = [
            Controller(f"{folder}/controller-{number}", f"{binaries}/moldau-controller", number, port, voters)
            for number, port in ports.items()]
        self.brokers = [
            Broker(f"{folder}/broker-{number}", f"{binaries}/moldau-broker", number, voters, settings or {})
            for number in range(1, brokers + 1)]
        self.bootstrap = ",".join(broker.bootstrap for broker in self.brokers)

    def members(self) -> list[Member]:
        return [*self.controllers, *self.brokers]

    def broker(self, id_: int) -> Broker:
        return self.brokers[id_ - 1]

    def start(self) -> None:
        start_together(self.members())

    def stop(self) -> dict[str, int | str]:
        """Stops the brokers first, since they tell the controllers. Returns the exit statuses that are not 0."""
        statuses = {member.name: member.stop().status for member in [*self.brokers, *self.controllers]}
        return {name: status for name, status in statuses.items() if status != 0}

    def stop_cleanly(self) -> None:
        equal(self.stop(), {}, "members that did not exit with status 0")

    def logs(self) -> str:
        return "\n".join(f"--- {member.name}\n{member.whole_log()[-1500:]}" for member in self.members())


class Commands:
    """Runs `moldau` commands against a cluster."""

    def __init__(self, binaries: str, bootstrap: str) -> None:
        self.program, self.bootstrap = os.path.join(binaries, "moldau"), bootstrap

    def run(self, *words: str, code: int | None = 0, lines: str = "") -> str:
        """Returns standard output and then standard error. A `code` of None accepts any exit status."""
        result = subprocess.run([self.program, *words, "--brokers", self.bootstrap], input=lines,
                                capture_output=True, text=True, timeout=scaled(60))
        if code is not None:
            equal(result.returncode, code, f"moldau {' '.join(words)}: {result.stdout}{result.stderr}")
        return result.stdout + result.stderr
