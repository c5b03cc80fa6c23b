"""The steps that several Kubernetes tests share. Unless they are given a name, they act on the Cluster `demo`."""

import contextlib
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

from harness.checks import check
from kube.api import condition
from kube.world import IMAGE, SYSTEM, Load, World, until

Resource = dict[str, Any]
PARTITIONS = 6
LISTENERS = [
    {"name": "client", "port": 9092},
    {"name": "mutual", "port": 9093, "authentication": "tls"},
    {"name": "tokens", "port": 9095, "authentication": "serviceAccount"},
]


def cluster(namespace: str, name: str = "demo", controllers: int = 3, brokers: int = 3, **spec: Any) -> Resource:
    """Returns a Cluster resource."""
    return {"apiVersion": "moldau.dev/v1", "kind": "Cluster", "metadata": {"name": name, "namespace": namespace},
            "spec": {"image": IMAGE, "controllers": {"replicas": controllers}, "brokers": {"replicas": brokers},
                     **spec}}


def create_cluster(world: World, namespace: str, within: float = 180, **options: Any) -> None:
    """Applies a Cluster and waits until it is Ready."""
    world.api.apply(cluster(namespace, **options))
    world.await_cluster(namespace, options.get("name", "demo"), within)


def uids(world: World, namespace: str, kind: str = "Pod") -> dict[str, str]:
    found = world.api.list(kind, namespace, "moldau.dev/cluster=demo")
    return {each["metadata"]["name"]: each["metadata"]["uid"] for each in found}


def patch(world: World, namespace: str, spec: dict[str, Any]) -> None:
    world.api.patch("Cluster", "demo", namespace, {"spec": spec})


def cluster_condition(world: World, namespace: str, kind: str, name: str = "demo") -> tuple[str, str, str]:
    """Returns the status, reason and message of a condition of the Cluster."""
    return condition(world.api.get("Cluster", name, namespace), kind) or ("", "", "")


def wait(world: World, namespace: str, what: str, question: Callable[[], Any], within: float = 240) -> Any:
    return until(what, within, question, explain=lambda: world.told(namespace))


def try_client(world: World, namespace: str, user: str | None, *words: str) -> str:
    """Runs the `try` command of pod_client.py as a user, and returns its output."""
    return world.run_client(namespace, f"try-{time.monotonic_ns()}", "try", *words, user=user)


def expect(output: str, word: str) -> None:
    check(word in output, f"not {word}: {output}")


def under_load(world: World, namespace: str, topic: str, user: str | None = None) -> Load:
    world.topic(namespace, "demo", topic, PARTITIONS)
    return Load(world, namespace, "demo", topic, PARTITIONS, user=user)


@contextlib.contextmanager
def no_operator(world: World) -> Iterator[None]:
    world.lab.kubectl("scale", "-n", SYSTEM, "deployment/moldau", "--replicas=0")
    try:
        until("the operator is gone", 60, lambda: not world.api.list("Pod", SYSTEM))
        yield
    finally:
        world.lab.kubectl("scale", "-n", SYSTEM, "deployment/moldau", "--replicas=1")


def openssl_secret(world: World, namespace: str, name: str, *extensions: str) -> str:
    """Creates a TLS Secret as cert-manager would, and returns the certificate."""
    with tempfile.TemporaryDirectory() as at:
        world.lab.run(
            *f"openssl req -x509 -newkey rsa:2048 -nodes -days 90 -subj /CN={name} -keyout {at}/k -out {at}/c".split(),
            *extensions,
        )
        world.lab.kubectl("create", "secret", "tls", name, "-n", namespace, f"--key={at}/k", f"--cert={at}/c")
    return world.secret(namespace, name)["tls.crt"]
