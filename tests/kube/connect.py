"""The steps that the tests of Kafka Connect share."""

import contextlib
import json
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from typing import Any

from harness.checks import check
from harness.tree import ROOT
from kube import client_image
from kube.api import ApiError, condition
from kube.steps import Resource, wait
from kube.world import SYSTEM, World, ready

SOURCE = "org.apache.kafka.connect.file.FileStreamSourceConnector"
SINK = "org.apache.kafka.connect.file.FileStreamSinkConnector"
SHELL = {"name": "shell", "image": client_image.NAME, "workingDir": "/tmp",
         "command": ["python3", "-c", "import signal; signal.signal(signal.SIGTERM, lambda *_: 0); signal.pause()"],
         "volumeMounts": [{"name": "tmp", "mountPath": "/tmp"}],
         "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}


def sample(name: str) -> str:
    return str(ROOT / f"manifests/samples/{name}.yaml")


class Workers:
    """A Connect of the Cluster `demo`, and its Connectors."""

    def __init__(self, world: World, namespace: str, name: str) -> None:
        self.world, self.namespace, self.name = world, namespace, name

    def apply(self, **spec: Any) -> None:
        self.apply_resource("Connect", self.name, {"clusterRef": {"name": "demo"}, **spec})

    def apply_connector(self, name: str, java_class: str, config: dict[str, Any], **spec: Any) -> None:
        self.apply_resource("Connector", name,
                            {"connectRef": {"name": self.name}, "class": java_class, "config": config, **spec})

    def apply_resource(self, kind: str, name: str, spec: dict[str, Any]) -> None:
        self.world.api.apply({"apiVersion": "moldau.dev/v1", "kind": kind,
                              "metadata": {"name": name, "namespace": self.namespace}, "spec": spec})

    def patch(self, **spec: Any) -> None:
        self.world.api.patch("Connect", self.name, self.namespace, {"spec": spec})

    def patch_connector(self, name: str, **spec: Any) -> None:
        self.world.api.patch("Connector", name, self.namespace, {"spec": spec})

    def wait(self, what: str, question: Callable[[], Any], within: float = 240) -> Any:
        return wait(self.world, self.namespace, what, question, within)

    def await_status(self, kind: str, name: str, what: str, holds: Callable[[Resource], object]) -> Resource:
        """Returns the status, once it describes the current spec and `holds` is true of it."""
        def reported() -> Resource | None:
            found = self.world.api.get(kind, name, self.namespace) or {}
            status = found.get("status", {})
            is_current = status and status.get("observedGeneration") == found["metadata"]["generation"]
            return status if is_current and holds(status) else None
        return self.wait(f"{kind} {name}: {what}", reported, 600 if kind == "Connect" else 240)

    def await_ready(self) -> Resource:
        return self.await_status("Connect", self.name, "Ready", lambda status: said(status)[0] == "True")

    def await_connector(self, name: str, reason: str | None = None) -> Resource:
        """Waits until the Connector is Ready, or until Ready has that reason."""
        return self.await_status("Connector", name, reason or "Ready",
                                 lambda status: said(status)[1] == reason if reason else said(status)[0] == "True")

    def request(self, name: str, action: str, **fields: Any) -> Resource:
        """Sends a one-time request to a Connector, and returns the status once it is done."""
        token = self.await_status("Connector", name, "a token", lambda each: each.get("requestToken"))["requestToken"]
        self.patch_connector(name, request={"action": action, "token": token, "offsets": None, **fields})
        status = self.await_status("Connector", name, f"the end of {action}", lambda each: (
            each.get("request", {}).get("token") == token and each["request"]["state"] != "Running"))
        check(status["request"]["state"] == "Done", f"{action}: {status['request']}")
        return status

    def pods(self) -> list[Resource]:
        return self.world.api.list("Pod", self.namespace, f"moldau.dev/connect={self.name}")

    def await_pods(self, count: int, other_than: frozenset[str] = frozenset()) -> frozenset[str]:
        """Waits until there are exactly so many Pods, all ready and none of `other_than`. Returns their names."""
        def found() -> frozenset[str] | None:
            pods = self.pods()
            names = frozenset(pod["metadata"]["name"] for pod in pods)
            return names if len(pods) == count and all(map(ready, pods)) and not names & other_than else None
        return self.wait(f"{count} workers are ready", found, 600)

    def rest(self, method: str, path: str, body: Any = None) -> Any:
        """Calls a worker behind the operator's back, and repeats that during a rebalance. A 404 gives None."""
        def attempt() -> list[Any] | None:
            for pod in filter(ready, self.pods()):
                proxy = self.world.api.path("Pod", self.namespace, pod["metadata"]["name"]) + ":8083/proxy"
                try:
                    return [self.world.api.request(method, proxy + path, body)]
                except ApiError as error:
                    if error.status != 404:
                        raise
                    return [None]
            return None
        return self.wait(f"a response to {method} {path}", attempt)[0]

    def in_tmp(self, script: str) -> str:
        """Runs a shell script in the only worker's /tmp. Its image has no shell, so an ephemeral container does."""
        def with_shell() -> str | None:
            (pod,) = self.pods()
            name: str = pod["metadata"]["name"]
            if not pod["spec"].get("ephemeralContainers"):
                path = self.world.api.path("Pod", self.namespace, name) + "/ephemeralcontainers"
                self.world.api.request("PATCH", path, {"spec": {"ephemeralContainers": [SHELL]}},
                                       "application/strategic-merge-patch+json")
            statuses = pod["status"].get("ephemeralContainerStatuses", [])
            return name if any("running" in each["state"] for each in statuses) else None
        name = self.wait("the shell runs", with_shell)
        return self.world.lab.kubectl("exec", "-n", self.namespace, name, "-c", "shell", "--", "sh", "-c", script)


def said(status: Resource) -> tuple[str, str, str]:
    """Returns the status, reason and message of the condition Ready."""
    return condition({"status": status}, "Ready") or ("", "", "")


class Kcat:
    """A Pod that reads and writes topics as a User who may do everything."""

    def __init__(self, world: World, namespace: str) -> None:
        self.world, self.namespace = world, namespace
        world.client_pod(namespace, "kcat", "sleep", user=world.user(namespace, "tests"))
        wait(world, namespace, "the Pod kcat is ready", lambda: ready(world.api.get("Pod", "kcat", namespace)))

    def read(self, topic: str, form: str = "%s") -> list[str]:
        """Returns the records of committed transactions, and those that belong to none."""
        words = ("-C", "-e", "-q", "-X", "isolation.level=read_committed", "-X", "fetch.wait.max.ms=20")
        text = self.world.lab.kubectl("exec", "-n", self.namespace, "kcat", "--", "kcat", *words, "-t", topic,
                                      "-f", form + r"\n")
        return text.split("\n")[:-1]

    def write(self, topic: str, value: str) -> None:
        self.world.lab.run("sh", "-c", 'echo "$1" | kubectl exec -i -n "$2" kcat -- kcat -P -t "$3"', "write", value,
                           self.namespace, topic)

    def await_count(self, topic: str, count: int) -> list[str]:
        """Returns the topic's records once there are at least so many."""
        return wait(self.world, self.namespace, f"{topic} has {count} records",
                    lambda: records if len(records := self.read(topic)) >= count else None)


def share_secret(world: World, namespace: str, name: str, **values: str) -> None:
    world.api.apply({"apiVersion": "v1", "kind": "Secret", "stringData": values,
                     "metadata": {"name": name, "namespace": namespace, "labels": {"moldau.dev/shared": "true"}}})


@contextlib.contextmanager
def never_shown(workers: Workers, kcat: Kcat, secret: str) -> Iterator[None]:
    """Fails if `secret` was in any version of a Connector meanwhile, or is anywhere else that the operator writes."""
    world, namespace = workers.world, workers.namespace
    command = ["kubectl", "get", "connectors.moldau.dev", "-n", namespace, "--watch", "-o", "json"]
    with tempfile.TemporaryFile("w+") as file:
        with subprocess.Popen(command, env=world.lab.environment(), stdout=file) as watch:
            try:
                yield
                check(watch.poll() is None, "the watch of the Connectors ended early")
            finally:
                watch.terminate()
        file.seek(0)
        versions = file.read()
    stored = "\n".join(kcat.read(f"connect.{workers.name}.configs"))
    check('"conditions"' in versions and "${moldau:" in stored, "the statuses or the stored configs were not read")
    places = {"a Connector": versions, "the configs topic": stored,
              "the operator's log": "".join(world.api.log(SYSTEM, pod["metadata"]["name"])
                                            for pod in world.api.list("Pod", SYSTEM))}
    places["a worker's Pod"] = json.dumps(workers.pods())
    for kind in "Connect", "Event", "ConfigMap":
        places[f"the kind {kind}"] = json.dumps(world.api.list(kind, namespace))
    for place, text in places.items():
        at = text.find(secret)
        check(at < 0, f"{place} shows the secret: {text[max(0, at - 300):at + 100]}")
