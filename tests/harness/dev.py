"""`moldau dev` with its members, and the commands that a user runs against it."""

import json
import os
import re
import subprocess
from pathlib import Path
from typing import Any

from harness.checks import equal
from harness.node import FAST_GROUPS, Moldau, Settings
from harness.sanitizer import scaled
from harness.wait import until

THREE_AND_THREE = ("--brokers", "3", "--controllers", "3")


class Dev(Moldau):
    """`moldau dev` with the product's default settings."""

    name = "moldau dev"
    ready_within = 60
    defaults: Settings = {}
    command_timeout = 90

    def pause_between_probes(self, elapsed: float) -> float:
        return 0.1

    def members(self) -> list[dict[str, Any]]:
        if not self.has_members:
            return [{"role": "broker", "id": 1, "kafka": self.bootstrap, "http": f"127.0.0.1:{self.http_port}"}]
        with open(os.path.join(self.data, "dev.json")) as file:
            return json.load(file)

    def member(self, role: str, number: int) -> dict[str, Any]:
        return next(each for each in self.members() if each["role"] == role and each["id"] == number)

    def all_brokers(self) -> str:
        """Returns every broker's address, for clients that connect while one broker is down."""
        return ",".join(each["kafka"] for each in self.members() if each["role"] == "broker")

    def attempt(self, *words: str, lines: str = "") -> "subprocess.CompletedProcess[str]":
        return subprocess.run([self.binary, *words, "--brokers", self.all_brokers()], input=lines, capture_output=True,
                              text=True, timeout=scaled(self.command_timeout))

    def run(self, *words: str, code: int | None = 0, lines: str = "") -> str:
        """Runs a `moldau` command and returns its standard output. A `code` of None accepts any exit status."""
        result = self.attempt(*words, lines=lines)
        if code is not None:
            equal(result.returncode, code, f"moldau {' '.join(words)}: {result.stdout[-1500:]}{result.stderr[-1500:]}")
        return result.stdout

    def dev(self, *words: str) -> str:
        """Runs a command such as `moldau dev kill broker 2`."""
        result = subprocess.run([self.binary, "dev", *words, "--data-dir", self.data], stdin=subprocess.DEVNULL,
                                capture_output=True, text=True, timeout=scaled(self.command_timeout))
        # The log that a hint names is removed with the test's folder, so the failure shows its end.
        logs = "".join(Path(path).read_text(errors="replace")[-6000:]
                       for path in re.findall(r"^hint: see (\S+\.log)$", result.stderr, re.MULTILINE))
        equal(result.returncode, 0, f"moldau dev {' '.join(words)}: {result.stdout}{result.stderr}{logs}")
        return result.stdout

    def create_topic(self, topic: str, partitions: int, replicas: int) -> None:
        """Retries, because the outcome is unknown if the controllers have just elected another leader."""
        words = ["topic", "create", topic, "-p", str(partitions), "-r", str(replicas), "--if-not-exists"]
        until(f"topic {topic}", 30, lambda: topic in self.run(*words, code=None) + self.run("topic", "list", code=None))

    def health(self) -> dict[str, Any]:
        return json.loads(self.run("cluster", "health", "--json", code=None) or '{"healthy": false, "findings": []}')

    def finding(self, kind: str) -> dict[str, Any] | None:
        return next((each for each in self.health()["findings"] if each["kind"] == kind), None)

    def await_healthy(self) -> None:
        until("the cluster is healthy", 40, lambda: self.health()["healthy"],
              explain=lambda: json.dumps(self.health(), indent=1))


class MoldauCluster(Dev):
    """Three brokers and three controllers, with the same settings as the single node `Moldau`."""

    name = "moldau cluster"
    defaults = FAST_GROUPS
    command_timeout = 60
    brokers_listed = (2, 3)  # One broker may be restarting.

    def __init__(self, folder: str, binary: str | Path, settings: Settings | None = None) -> None:
        super().__init__(folder, binary, settings, flags=THREE_AND_THREE)

    def all_logs(self) -> list[str]:
        return [os.path.join(self.data, f"broker-{number}", "data/logs") for number in (1, 2, 3)]
