"""Tests that the operator's own clients learn the zone of their Node. `./dev kube test --all` runs this."""

from harness.checks import check
from kube import kafka_image
from kube.connect import SINK, Workers
from kube.steps import create_cluster, wait
from kube.test_connect_long import QUICK_JAVA, QUICK_START
from kube.world import World, ready

ZONE = "topology.kubernetes.io/zone"


def clients_learn_their_zone(world: World, namespace: str) -> None:
    """A new Cluster serves consumers by rack, and its gateway and Connect's consumers have their Node's."""
    kafka_image.load(world.lab)
    create_cluster(world, namespace, controllers=1, rack={"topologyKey": ZONE}, gateway={})
    config = world.api.get("ConfigMap", world.pods(namespace, "demo", "broker")[0]["metadata"]["name"] + "-config",
                           namespace)["data"]["broker.yaml"]
    check("RackAwareReplicaSelector" in config, config)
    zones = {node["metadata"]["name"]: node["metadata"]["labels"][ZONE] for node in world.api.list("Node")}

    def gateways_have_their_zone() -> bool:
        pods = [pod for pod in world.api.list("Pod", namespace) if pod["metadata"]["name"].startswith("demo-gateway")]
        return bool(pods) and all(map(ready, pods)) and all(
            pod["metadata"].get("annotations", {}).get("moldau.dev/rack") == zones[pod["spec"]["nodeName"]]
            for pod in pods)

    wait(world, namespace, "the gateway's Pods have their zone", gateways_have_their_zone)
    world.topic(namespace, "demo", "lines", 1)
    workers = Workers(world, namespace, "workers")
    workers.apply(config=QUICK_START, jvmOptions=[QUICK_JAVA])
    workers.apply_connector("sink", SINK, {"topics": "lines", "file": "/dev/null"})
    workers.await_ready()
    workers.await_connector("sink")
    (pod,) = workers.pods()
    log = world.lab.kubectl("logs", "-n", namespace, pod["metadata"]["name"])
    racks = [line.strip() for line in log.splitlines() if "client.rack = " in line]
    check(f"client.rack = {zones[pod['spec']['nodeName']]}" in racks, f"the worker's consumers have {racks}")


ZONES = (("zones", clients_learn_their_zone),)
