"""Lets a real Prometheus scrape a Connect's workers as the chart's PodMonitor describes."""

import contextlib
import os
import re
import tempfile
from collections.abc import Iterator
from typing import Any

from harness import deps
from harness.system_yaml import yaml
from harness.tree import ROOT
from kube import kafka_image
from kube.connect import Workers
from kube.world import World
from observe.prometheus import Prometheus

AGENT = "io.prometheus.jmx:jmx_prometheus_javaagent:1.0.1"


def load_exporter(world: World) -> str:
    """Returns an image with the agent, as a site without access to Maven Central would build it."""
    folder = os.path.join(deps.CACHE, AGENT.replace(":", "-"))
    with deps.once(folder) as fill:
        if fill:
            deps.download("mvn", "-B", "-q", "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy",
                          f"-Dartifact={AGENT}", "-Dmdep.stripVersion=true", f"-DoutputDirectory={folder}", cwd=folder)
    return kafka_image.load_plugin(world.lab, "exporter", [folder + "/jmx_prometheus_javaagent.jar"])


def monitor_job(workers: Workers) -> dict[str, Any]:
    """Does what the Prometheus operator would do, but leads each scrape through the API server."""
    world = workers.world
    chart = world.lab.run("helm", "template", "moldau", str(ROOT / "charts/moldau"), "-s", "templates/monitors.yaml",
                          "--set", "metrics.podMonitor.enabled=true")
    (monitor,) = (each["spec"] for each in yaml.safe_load_all(chart) if each["metadata"]["name"] == "moldau-connects")
    (endpoint,), (selector,) = monitor["podMetricsEndpoints"], monitor["selector"]["matchExpressions"]
    targets = []
    for pod in world.api.list("Pod", workers.namespace, selector["key"]):
        name = pod["metadata"]["name"]
        (port,) = (each for each in pod["spec"]["containers"][0]["ports"] if each["name"] == endpoint["port"])
        labels = {"__meta_kubernetes_pod_label_" + re.sub(r"\W", "_", key): value
                  for key, value in pod["metadata"]["labels"].items()}
        path = f"{world.api.path('Pod', workers.namespace, name)}:{port['containerPort']}/proxy{endpoint['path']}"
        targets.append({"targets": [f"127.0.0.1:{world.lab.port}"], "labels": {
            **labels, "__metrics_path__": path, "namespace": workers.namespace, "pod": name}})
    relabelings = [{re.sub("([A-Z])", r"_\1", key).lower(): value for key, value in each.items()}
                   for each in endpoint["relabelings"]]
    return {"job_name": "connects", "static_configs": targets, "relabel_configs": relabelings, "scheme": "https",
            "tls_config": {"insecure_skip_verify": True}, "authorization": {"credentials": world.api.token}}


@contextlib.contextmanager
def scraping(workers: Workers) -> Iterator[Prometheus]:
    with tempfile.TemporaryDirectory() as folder:
        prometheus = Prometheus(folder, [], [], "5s", [monitor_job(workers)])
        prometheus.start()
        try:
            yield prometheus
        finally:
            prometheus.stop()
