"""Prometheus beside the lab, with the scrape configuration of docs/operations/kubernetes.md: every panel of every board, the
operator's too, and every metric of every alert, over a cluster under load in Kubernetes. And the operator's alerts, each
by what it is for. Pods are scraped through the API server: from outside there is no other way to them."""

import os
import re
import tempfile

from harness.checks import check, equal
from harness.tree import ROOT, import_script
from kube.steps import cluster
from kube.test_gateway import Caller, apply_schema, await_schema, record
from kube.test_links import link
from kube.world import SYSTEM, ready, until
from observe import screen
from observe.prometheus import Prometheus
from observe.rules import NOT_METRICS, OF_CONNECTORS, OF_TIERS, SELECTOR, rules, write_without_delays


def discovered(world):
    """Of every port of every container: the labels that Prometheus' discovery of Pods gives it."""
    out = []
    for pod in world.api.list("Pod"):
        meta = pod["metadata"]
        labels = {"__meta_kubernetes_namespace": meta["namespace"], "__meta_kubernetes_pod_name": meta["name"]}
        for name, value in meta.get("labels", {}).items():
            labels["__meta_kubernetes_pod_label_" + re.sub(r"\W", "_", name)] = value
        for port in [port for container in pod["spec"]["containers"] for port in container.get("ports", [])]:
            out.append({**labels, "__meta_kubernetes_pod_container_port_number": str(port["containerPort"]),
                        "__meta_kubernetes_pod_container_port_name": port.get("name", "")})
    return out


def documented_job(world, index, port):
    """The scrape configuration that docs/operations/kubernetes.md gives, led through the API server."""
    yaml = import_script("charts/crd_reference.py").yaml
    with open(os.path.join(ROOT, "docs/operations/kubernetes.md"), encoding="utf-8") as file:
        text = re.search(r"^    scrape_configs:\n(?:     .*\n)+", file.read(), re.M).group(0)
    job = yaml.safe_load(text)["scrape_configs"][index]
    job["job_name"] = f"documented-{index}"
    # Debian's Prometheus is built without Kubernetes' discovery: it is given what that would find.
    equal(job.pop("kubernetes_sd_configs"), [{"role": "pod"}], "how docs/operations/kubernetes.md finds Pods")
    job["static_configs"] = [{"targets": ["found"], "labels": labels} for labels in discovered(world)]
    job.update(scheme="https", tls_config={"insecure_skip_verify": True}, authorization={"credentials": world.api.token})
    pod = ["__meta_kubernetes_namespace", "__meta_kubernetes_pod_name"]
    job["relabel_configs"] += [
        {"source_labels": [*pod, "__meta_kubernetes_pod_container_port_name"], "regex": "(.+);(.+);(.+)",
         "target_label": "__metrics_path__", "replacement": f"/api/v1/namespaces/$1/pods/$3:$2:{port}/proxy/metrics"},
        {"target_label": "__scheme__", "replacement": "https"},
        {"source_labels": pod, "target_label": "instance"},
        {"target_label": "__address__", "replacement": f"127.0.0.1:{world.lab.port}"}]
    return job


class Watched:
    def __init__(self, world, namespace, folder):
        self.world, self.namespace = world, namespace
        jobs = [documented_job(world, 0, 9644), documented_job(world, 1, 8081)]
        self.prometheus = Prometheus(folder, [write_without_delays(folder)], [], jobs=jobs)

    def ask_all(self, questions, within=120):
        left = dict(questions)

        def ask():
            for what in [what for what, expression in left.items()
                         if any(value == value and abs(value) != float("inf") for _, value in self.prometheus.ask(expression))]:
                del left[what]
            return not left
        until("data", within, ask, every=2, explain=lambda: "\n".join(f"{what}: {left[what]}" for what in left))
        return len(questions)

    def panels(self, name):
        variables = {**screen.VARIABLES, "$cluster": "demo",
                     "$namespace": SYSTEM if name == "operator" else self.namespace}
        return screen.questions(name, variables)

    def alert_metrics(self):
        return {f"{name} {selector}": selector for name, expression in rules()
                for selector in SELECTOR.findall(expression)
                if selector not in NOT_METRICS and not selector.startswith((OF_CONNECTORS, *OF_TIERS))}

    def fires(self, *names):
        until(f"{names} fire", 90, lambda: set(names) <= self.prometheus.firing(), every=1,
              explain=lambda: f"firing: {self.prometheus.firing()}")


def boards(watched):
    """All boards and all alerts' metrics."""
    count = watched.ask_all({what: question for name in import_script("charts/dashboards.py").BOARDS
                             if name != "tiers"  # This cluster has no bucket. tests/observe checks that board.
                             and name != "connect"  # The test `debezium` checks that one.
                             for what, question in watched.panels(name).items()})
    use_queue(watched.world, watched.namespace)
    return count, watched.ask_all(watched.alert_metrics())


def use_queue(world, namespace):
    """Opens a share session, because the gauges of a queue exist only while it is in use."""
    world.topic(namespace, "demo", "jobs", partitions=1)
    caller = Caller(world, namespace, world.user(namespace, "worker"))

    def receive():
        caller.call("POST", "/v1/topics/jobs/records", {"value": "job"})
        return caller.call("POST", "/v1/topics/jobs/queues/workers/receive?wait=1s")["records"]
    until("a record of the queue", 60, receive)


def make_ailing(world, namespace):
    """A Topic of no cluster; a Cluster whose Pods a quota forbids; an image that does not exist."""
    world.api.apply({"apiVersion": "moldau.dev/v1", "kind": "Topic", "metadata": {"name": "stray", "namespace": namespace},
                     "spec": {"clusterRef": {"name": "nobody"}}})
    world.api.apply({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "none", "namespace": namespace},
                     "spec": {"hard": {"pods": "0"}}})
    world.api.apply(cluster(namespace, "forbidden", controllers=1, brokers=1))


def observed(world, namespace):
    """Every board and alert over a cluster in Kubernetes under load; each of the operator's alerts fires."""
    world.api.apply(cluster(namespace, config={"moldau.metrics.kafka.names": True}, security={"plainClients": "Allow"},
                            gateway={}))
    world.await_cluster(namespace, "demo")
    world.api.apply(cluster(namespace, "old", controllers=1, brokers=1))
    world.await_cluster(namespace, "old")
    world.topic(namespace, "old", "mirrored", replication=1)
    world.api.apply(link(namespace, "in", "demo", "old", topics=["mirrored"]))
    apply_schema(world, namespace, "orders-value", record("Order"))
    await_schema(world, namespace, "orders-value")
    start = ("import os, runpy, sys; os.dup2(os.pipe()[0], 0); "  # whose end never comes
             "sys.argv = ['load', 'demo-bootstrap:9092']; runpy.run_path('/opt/client/load.py', run_name='__main__')")
    world.client_pod(namespace, "load", "-c", start, command=["python3"])
    until("the load", 60, lambda: "under load" in world.api.log(namespace, "load"), explain=lambda: world.told(namespace))
    # Reconciles fail while an earlier scenario's namespace is deleted, and here the alerts fire without their delays.
    until("earlier namespaces are gone", 300,
          lambda: all(each["status"]["phase"] == "Active" for each in world.api.list("Namespace")))
    with tempfile.TemporaryDirectory(prefix="moldau-kube-observe-") as folder:
        watched = Watched(world, namespace, folder)
        try:
            watched.prometheus.start()
            queries, metrics = boards(watched)
            wrong = watched.prometheus.firing() & {name for name, text in rules() if "moldau_operator" in text}
            check(not wrong, f"in health fire {wrong}")
            with world.namespace(namespace + "-ailing") as ailing:
                make_ailing(world, ailing)
                watched.fires("MoldauResourceNotReady", "MoldauReconcileFailing")
                shown = screen.Screen(watched.prometheus, "operator", {"$namespace": SYSTEM})
                until("the operator's dashboard names the Topic", 60,
                      lambda: ("Topic", ailing, "stray", "Ready", 0) in shown.shown("Resources that need attention"))
            world.api.patch("Cluster", "demo", namespace, {"spec": {"image": "localhost/moldau:nothing"}})
            watched.fires("MoldauResourceDegraded", "MoldauUpgradeBlocked")
            world.lab.kubectl("scale", "-n", SYSTEM, "deployment/moldau", "--replicas=0")
            try:
                watched.fires("MoldauOperatorDown")
            finally:
                world.lab.kubectl("scale", "-n", SYSTEM, "deployment/moldau", "--replicas=1")
                until("an operator", 60, lambda: any(map(ready, world.api.list("Pod", SYSTEM))))
        finally:
            watched.prometheus.stop()
    return f"{queries} queries of panels and {metrics} metrics of alerts have data; 5 of the operator's alerts fired"


OBSERVE = (("observed", observed),)
