"""Runs the blocks of docs/operations/kubernetes-recovery.md as they are written, against the Cluster `demo`.

The lab's volumes are directories of this machine, so a test damages their files directly."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from cluster.procedures import procedures
from harness import deps
from harness.checks import Failed, equal
from harness.tree import ROOT
from kube import kafka_image
from kube.lab import Lab
from kube.steps import create_cluster
from kube.world import World, until

PAGE = str(ROOT / "docs/operations/kubernetes-recovery.md")
PREPARATION = "Before you start"
BUSYBOX = "docker.io/library/busybox:1.37.0-musl"
WAIT = 300  # A block counts as stuck after this many seconds.
CONFIG = {"moldau.reactors": "1", "moldau.journal.bytes": "1048576", "offsets.topic.num.partitions": "1"}
USER = 10001


def load_busybox(lab: Lab) -> None:
    """Loads a substitute for the image, which cannot be pulled. Like the original, it would run as root."""
    if not (program := shutil.which("busybox")):
        raise deps.Missing("BusyBox is not installed (package busybox-static)")
    tree = kafka_image.oci.Tree()
    tree.file("bin/busybox", program)
    for name in "sh", "cp":
        tree.link("bin/" + name, "busybox")
    kafka_image.load_tree(lab, "busybox", BUSYBOX, tree, {"Env": ["PATH=/bin"]})


def broker(number: int) -> str:
    return f"demo-broker-{number}"


@dataclass(frozen=True)
class LogDirectory:
    """This stands for a broker in the functions of `cluster.recovery_cluster` that change files."""

    logs: str

    def partition_folder(self, topic: str, partition: int) -> str:
        return f"{self.logs}/{topic}-{partition}"


class Runbook:
    def __init__(self, world: World, namespace: str, folder: str) -> None:
        self.world, self.namespace, self.folder = world, namespace, Path(folder)
        self.sections = procedures() | procedures(PAGE)
        self.done: set[tuple[str, int]] = set()
        self.backup = self.new_backup()
        kubeconfig = self.folder / "kubeconfig"
        text = Path(world.lab.kubeconfig).read_text()
        kubeconfig.write_text(text.replace("user: user}", f"user: user, namespace: {namespace}}}"))
        self.environment = {"PATH": world.lab.environment()["PATH"], "KUBECONFIG": str(kubeconfig), "HOME": folder}

    def create_cluster(self, is_secured: bool, **options: Any) -> None:
        load_busybox(self.world.lab)
        create_cluster(self.world, self.namespace, WAIT, security={"enabled": is_secured}, config=CONFIG, **options)
        self.shell(f"kubectl apply -f manifests/samples/admin{'' if is_secured else '-unsecured'}.yaml")
        self.await_healthy()

    def new_backup(self) -> Path:
        self.backup = Path(tempfile.mkdtemp(dir=self.folder))
        return self.backup

    def follow(self, heading: str, *indexes: int, **variables: str) -> str:
        """Runs these blocks of a section, or all. A heading that the page lacks is one of recovery.md."""
        output = ""
        for index in indexes or range(len(self.sections[heading])):
            output += self.shell(self.sections[heading][index], **variables)
            self.done.add((heading, index))
        return output

    def attempt(self, script: str, **variables: str) -> tuple[int, str, str]:
        """Returns the exit status, the output and the errors of a script that has the page's functions."""
        command = ["bash", "-euc", "".join(self.sections[PREPARATION]) + script]
        environment = self.environment | {"BACKUP": str(self.backup)} | variables
        with subprocess.Popen(command, env=environment, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True, errors="replace", start_new_session=True) as shell:
            try:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    shell.communicate(timeout=WAIT)
            finally:
                if shell.poll() is None:
                    os.killpg(shell.pid, signal.SIGKILL)
            output, errors = shell.communicate()
        return shell.returncode, output, errors

    def shell(self, script: str, **variables: str) -> str:
        status, output, errors = self.attempt(script, **variables)
        equal(status, 0, f"{script}\n{output[-1500:]}{errors[-1500:]}\nits exit status")
        return output

    def wait(self, what: str, question: Callable[[], Any]) -> Any:
        return until(what, WAIT, question, every=1, retry_on=(Failed,), explain=self.last_log_lines)

    def last_log_lines(self) -> str:
        """A line that only repeats an earlier one would push the cause out."""
        lines: list[str] = []
        for pod in self.world.pods(self.namespace, "demo", "broker"):
            name = pod["metadata"]["name"]
            said = (line.partition('"level"')[2] for line in self.world.api.log(self.namespace, name).splitlines())
            lines += [f"{name}: {line}" for line in list(dict.fromkeys(said))[-10:]]
        return "\n".join(lines)

    def stop(self, *numbers: int) -> None:
        """Stops brokers one after another, so that the last one stays in the ISR."""
        self.shell("".join(f"stop_nodes {broker(number)}\n" for number in numbers))

    def start_all_but(self, *numbers: int) -> None:
        stopped = ",".join(map(broker, numbers))
        self.shell(f"kubectl annotate --overwrite cluster.moldau.dev/demo moldau.dev/stop-nodes={stopped}")

    def volume(self, claim: str) -> Path:
        name = self.world.api.get("PersistentVolumeClaim", claim, self.namespace)["spec"]["volumeName"]
        return Path(self.world.lab.directory, "pv", name)

    def holder(self, number: int, topic: str) -> LogDirectory:
        """Returns the broker's log directory that has partition 0 of the topic."""
        claims = self.world.api.list("PersistentVolumeClaim", self.namespace,
                                     f"moldau.dev/pool=broker,moldau.dev/node-id={number}")
        folders = [self.volume(claim["metadata"]["name"]) / "logs" for claim in claims]
        found, = [folder for folder in folders if (folder / f"{topic}-0").exists()]
        return LogDirectory(str(found))

    def log(self, *numbers: int) -> str:
        return "".join(self.world.api.log(self.namespace, broker(number)) for number in numbers)

    def create(self, topic: str, *configs: str, replicas: int = 3) -> None:
        self.shell(f"moldau topic create {topic} -p 1 -r {replicas} " + " ".join(f"-c {each}" for each in configs))
        self.await_in_sync(topic, range(1, replicas + 1))

    def produce(self, topic: str, values: Iterable[str]) -> None:
        """Produces one batch for each value."""
        produce = f"kubectl exec -i admin -- moldau produce {topic} --partition 0"
        self.shell("".join(f"echo {each} | {produce}\n" for each in values))

    def consume(self, topic: str, options: str = "") -> list[str]:
        return self.shell(f"moldau consume {topic} --exit-at-end {options}").splitlines()

    def partition(self, topic: str) -> Any:
        return json.loads(self.shell(f"moldau partition list {topic} --json --timeout 5s"))[0]

    def health(self) -> str:
        return self.attempt("moldau cluster health --json --timeout 5s")[1]

    def await_finding(self, text: str) -> None:
        self.wait(f"health reports {text}", lambda: text in self.health())

    def await_healthy(self) -> None:
        self.wait("the cluster is healthy", lambda: self.shell("moldau cluster health --timeout 5s"))

    def await_in_sync(self, topic: str, numbers: Iterable[int]) -> None:
        ids = sorted(numbers)
        self.wait(f"the ISR of {topic} is {ids}",
                  lambda: sorted((seen := self.partition(topic))["in_sync"]) == ids and seen["leader"] in ids)

    def await_offline(self, topic: str) -> None:
        self.wait(f"{topic} is offline", lambda: self.partition(topic)["leader"] is None)

    def check_whole(self, topic: str, values: list[str]) -> None:
        """A client must read these values, and every replica must have them."""
        self.await_healthy()
        equal(self.consume(topic), values, f"the records of {topic}")
        self.wait(f"the replicas of {topic} are equal", lambda: self.shell(f"moldau cluster verify {topic}"))


def give_to_node(folder: str | Path) -> None:
    """Files that the test has created belong to root."""
    for path in [Path(folder), *Path(folder).rglob("*")]:
        os.chown(path, USER, USER)
