"""What the tests of a real Kubernetes share: a lab or a named cluster, the operator in it, and what a test needs to look at
Moldau from outside and from within a pod. Each test has a namespace of its own, where nothing but `restricted` pods may
run."""

import base64
import contextlib
import functools
import json
import os
import threading
import time

from harness import wait
from harness.checks import Failed, check, equal
from harness.tree import ROOT
from kube import client_image
from kube.api import Api, ApiError, condition, is_ready

HERE = os.path.dirname(os.path.abspath(__file__))

SYSTEM = "moldau-system"
OWNED = "moldau.dev/test"  # The tests change and delete only namespaces with this label.
IMAGE, NEXT = "localhost/moldau:dev", "localhost/moldau:next"


# In a cluster that is changing, an error of the API server or of kubectl only means "not yet".
until = functools.partial(wait.until, every=0.25, retry_on=(ApiError, OSError, RuntimeError))


def namespace_object(name):
    return {"apiVersion": "v1", "kind": "Namespace",
            "metadata": {"name": name, "labels": {"pod-security.kubernetes.io/enforce": "restricted", OWNED: "true"}}}


def default_class(api):
    return next((each["metadata"]["name"] for each in api.list("StorageClass")
                 if each["metadata"].get("annotations", {}).get("storageclass.kubernetes.io/is-default-class") == "true"), None)


class World:
    def __init__(self, lab, binaries):
        self.lab, self.binaries = lab, os.path.abspath(binaries)
        self.api: Api = None  # until start()
        self.users = {}  # by namespace: whom its clients are by default

    def start(self, images):
        self.api = self.lab.start(images)

    def install(self, *more):
        """The operator, by the chart with its defaults, in a namespace that takes only `restricted` pods. A lab that was
        there before (--dir) may have it."""
        self.api.apply(namespace_object(SYSTEM))
        self.lab.run("helm", "upgrade", "--install", "moldau", os.path.join(ROOT, "charts/moldau"), "-n", SYSTEM, "--set", "image.tag=dev", *more)
        until("the operator is ready and leads", 60, self.operator_leads, explain=lambda: self.told(SYSTEM))

    def crd_guard_is_off(self):
        """Whether the API server would let a field be removed from the CRD of Clusters."""
        path = self.api.path("CustomResourceDefinition", name="clusters.moldau.dev") + "?dryRun=All"
        removal = [{"op": "remove", "path": "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/rack"}]
        answer = self.api.request("PATCH", path, removal, "application/json-patch+json")
        return "rack" not in answer["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]

    def unguard_crds(self):
        """Lets the CRDs lose fields, until the next install()."""
        self.lab.kubectl("delete", ",".join(self.lab.admission_kinds("ybinding")), "moldau-crds." + SYSTEM)
        until("the CRDs are unguarded", 30, self.crd_guard_is_off)

    def operator_leads(self):
        """An operator is also ready while it waits for the Lease. One that was uninstalled loses its permissions before
        it can release the Lease, so the next one does nothing for 15 s."""
        holder = (self.api.get("Lease", "moldau-operator", SYSTEM) or {}).get("spec", {}).get("holderIdentity")
        return any(ready(pod) and pod["metadata"]["name"] == holder for pod in self.api.list("Pod", SYSTEM))

    def create_namespace(self, name):
        found = self.api.get("Namespace", name)
        check(not found or OWNED in found["metadata"]["labels"], f"The namespace {name} exists, and is not the tests' own.")
        self.api.apply(namespace_object(name))

    @contextlib.contextmanager
    def namespace(self, name):
        """A namespace that refuses every pod that is not `restricted`; deleted at the end."""
        self.create_namespace(name)
        try:
            yield name
        finally:
            self.api.delete("Namespace", name)

    def operator_node(self):
        """Where the operator runs that leads, as far as can be told: the first that is ready."""
        return next((pod["spec"]["nodeName"] for pod in self.api.list("Pod", SYSTEM) if ready(pod)), None)

    def operator_metric(self, name, label=""):
        """The sum of a metric's series, or of those with a label such as `kind="Topic"`, of all operators there are."""
        total = 0.0
        for pod in filter(ready, self.api.list("Pod", SYSTEM)):
            text = self.api.request("GET", f"/api/v1/namespaces/{SYSTEM}/pods/{pod['metadata']['name']}:9644/proxy/metrics")
            total += sum(float(line.rsplit(" ", 1)[1]) for line in text.splitlines()
                         if line.split("{")[0].split(" ")[0] == name and label in line)
        return total

    def operator_log(self, lines):
        parts = []
        for pod in self.api.list("Pod", SYSTEM):
            text = self.api.log(SYSTEM, pod["metadata"]["name"])
            parts.append("\n".join(text.splitlines()[-lines:]))
        return "\n".join(parts)

    def told(self, namespace):
        """A namespace in a few lines, for a report of what went wrong."""
        lines = []
        with contextlib.suppress(ApiError, OSError):
            for kind in ("Cluster", "Topic", "User", "Schema", "ClusterLink", "Connect", "Connector"):
                with contextlib.suppress(ApiError):
                    for each in self.api.list(kind, namespace)[:5]:
                        told = [f"{c['type']}={c['status']} {c.get('reason', '')}: {c.get('message', '')}"
                                for c in each.get("status", {}).get("conditions", []) if c["reason"] != "AsWanted"]
                        lines.append(f"{kind} {each['metadata']['name']}: " + "; ".join(told))
            for pod in self.api.list("Pod", namespace):
                name = pod["metadata"]["name"]
                lines.append(f"Pod {name} on {pod['spec'].get('nodeName')}: {pod['status'].get('phase')}"
                             f"{'' if ready(pod) else ' not ready ' + waits_for(pod)}")
                if not ready(pod) and pod["status"].get("phase") != "Pending":
                    lines += ["    " + line for line in self.api.log(namespace, name).splitlines()[-8:]]
            for event in self.api.list("Event", namespace)[-15:]:
                lines.append(f"Event {event.get('reason')} {event['regarding'].get('name')}: {event.get('note', '')[:200]}")
        return "\n".join(lines)

    # ---- clusters of Moldau

    def pods(self, namespace, cluster, component=None):
        selector = f"moldau.dev/cluster={cluster}"
        found = self.api.list("Pod", namespace, selector)
        return [pod for pod in found
                if component in (None, pod["metadata"]["labels"].get("app.kubernetes.io/component"))]

    def await_cluster(self, namespace, name, within=120):
        """Until it is Ready. Returns the seconds it took."""
        began = time.monotonic()
        until(f"Cluster {name} is Ready", within, lambda: is_ready(self.api.get("Cluster", name, namespace)),
              explain=lambda: self.told(namespace))
        return time.monotonic() - began

    def await_settled(self, namespace, name, within=240):
        """Until it is Ready, and nothing is under way."""
        def settled():
            cluster = self.api.get("Cluster", name, namespace)
            return is_ready(cluster) and (condition(cluster, "Progressing") or ("",))[0] == "False"
        until(f"Cluster {name} is settled", within, settled, explain=lambda: self.told(namespace))

    def topic(self, namespace, cluster, name, partitions=3, replication=3, **spec):
        self.api.apply({"apiVersion": "moldau.dev/v1", "kind": "Topic", "metadata": {"name": name, "namespace": namespace},
                        "spec": {"clusterRef": {"name": cluster}, "partitions": partitions,
                                 "replicationFactor": replication, **spec}})
        until(f"Topic {name} is Ready", 60, lambda: is_ready(self.api.get("Topic", name, namespace)),
              explain=lambda: self.told(namespace))

    def user(self, namespace, name, reason="Ready", **spec):
        """Applies a User of the cluster demo, and waits for that reason of Ready."""
        self.api.apply({"apiVersion": "moldau.dev/v1", "kind": "User", "metadata": {"name": name, "namespace": namespace},
                        "spec": {"clusterRef": {"name": "demo"}, "rights": {"admin": True}, **spec}})

        def said():
            user = self.api.get("User", name, namespace)
            return condition(user, "Ready")[1] == reason and user["status"]["observedGeneration"] == user["metadata"]["generation"]
        until(f"User {name} is {reason}", 60, said, explain=lambda: self.told(namespace))
        return name

    def secret(self, namespace, name):
        return {key: base64.b64decode(value).decode("latin-1") for key, value in self.api.get("Secret", name, namespace)["data"].items()}

    def client_pod(self, namespace, name, *arguments, node=None, image=client_image.NAME, command=None, user=None,
                   files=None):
        """A restricted pod that runs a client once. `files` names a ConfigMap to mount at /opt/test."""
        container = {"name": "client", "image": image, "args": list(arguments), "imagePullPolicy": "IfNotPresent",
                     "securityContext": {"allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True,
                                         "capabilities": {"drop": ["ALL"]}},
                     "volumeMounts": [{"name": "tmp", "mountPath": "/tmp"}]}
        if command:
            container["command"] = command
        volumes = [{"name": "tmp", "emptyDir": {}}]
        if files:
            volumes.append({"name": "files", "configMap": {"name": files}})
            container["volumeMounts"].append({"name": "files", "mountPath": "/opt/test"})
        if user := user or self.users.get(namespace):
            volumes.append({"name": "user", "secret": {"secretName": user}})
            container["volumeMounts"].append({"name": "user", "mountPath": "/etc/moldau/user"})
            container["env"] = [{"name": "MOLDAU_PROFILE", "value": "/etc/moldau/user/client.properties"},
                                {"name": "KCAT_CONFIG", "value": "/etc/moldau/user/librdkafka.properties"}]
            if audience := self.secret(namespace, user).get("audience"):
                volumes.append({"name": "token", "projected": {"sources": [{"serviceAccountToken": {"audience": audience, "path": "token"}}]}})
                container["volumeMounts"].append({"name": "token", "mountPath": "/var/run/secrets/moldau"})
        self.api.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "namespace": namespace}, "spec": {
            "restartPolicy": "Never", "terminationGracePeriodSeconds": 1, "automountServiceAccountToken": False,
            **({"nodeSelector": {"kubernetes.io/hostname": node}} if node else {}),
            "securityContext": {"runAsNonRoot": True, "runAsUser": 10002, "seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [container], "volumes": volumes}})

    def run_client(self, namespace, name, *arguments, within=60, **options):
        """Runs a client to its end. Returns what it printed."""
        self.client_pod(namespace, name, *arguments, **options)
        phase = until(f"pod {name} ends", within, lambda: self.phase_if_ended(namespace, name),
                      explain=lambda: self.told(namespace))
        text = self.api.log(namespace, name)
        equal(phase, "Succeeded", f"pod {name}: {text[-1500:]}")
        self.api.delete("Pod", name, namespace, grace=0)
        return text

    def phase_if_ended(self, namespace, name):
        phase = (self.api.get("Pod", name, namespace) or {}).get("status", {}).get("phase")
        return phase if phase in ("Succeeded", "Failed") else None


class Load:
    """The producer and the group of pod_client.py in a pod, while something happens to the cluster."""

    def __init__(self, world, namespace, cluster, topic, partitions, node=None, user=None, address=None):
        self.world, self.namespace = world, namespace
        self.name = "load-" + topic
        world.client_pod(namespace, self.name, "work", address or f"{cluster}-bootstrap.{namespace}:9092", topic, str(partitions),
                         node=node, user=user)
        until("the first record is acknowledged", 60, lambda: "began" in world.api.log(namespace, self.name),
              explain=lambda: world.told(namespace))

    def end(self):
        """What the checker says; fails when a record failed, was lost, doubled, disordered or not given to the group."""
        self.world.lab.kubectl("exec", "-n", self.namespace, self.name, "--", "python3", "-c", "open('/tmp/stop', 'w')")
        until("the load has ended", 150, lambda: self.world.phase_if_ended(self.namespace, self.name))
        text = self.world.api.log(self.namespace, self.name)
        try:
            result = json.loads(text.splitlines()[-1])
        except (ValueError, IndexError):
            raise Failed(f"the load broke:\n{text[-3000:]}") from None
        self.world.api.delete("Pod", self.name, self.namespace, grace=0)
        wrong = {key: result[key] for key in ("failed", "lost", "doubled", "disordered", "group_missing") if result[key]}
        check(not wrong and result["acked"] > 0, f"the load: {result}")
        return result


class Watcher(threading.Thread):
    """Counts the brokers and controllers of a cluster that are not ready, four times a second: the most at once."""

    def __init__(self, world, namespace, cluster):
        super().__init__(daemon=True)
        self.world, self.namespace, self.cluster = world, namespace, cluster
        self.over = threading.Event()
        self.worst = {"broker": 0, "controller": 0}
        self.wanted = {kind: len(world.pods(namespace, cluster, kind)) for kind in self.worst}
        self.start()

    def run(self):
        while not self.over.wait(0.25):
            with contextlib.suppress(ApiError, OSError):
                for kind in self.worst:
                    pods = self.world.pods(self.namespace, self.cluster, kind)
                    up = sum(ready(pod) for pod in pods)
                    if self.wanted[kind] - up > max(1, self.worst[kind]):
                        print(f"At {time.strftime('%T', time.gmtime())} UTC, {up} {kind}s are ready:", flush=True)
                        for pod in pods:
                            meta = pod["metadata"]
                            print(f"  {meta['name']}: ready {ready(pod)}, created {meta['creationTimestamp']}, "
                                  f"deleted {meta.get('deletionTimestamp')}", flush=True)
                    self.worst[kind] = max(self.worst[kind], self.wanted[kind] - up)

    def end(self):
        self.over.set()
        self.join()
        return self.worst


def ready(pod):
    return (condition(pod, "Ready") or ("",))[0] == "True" and "deletionTimestamp" not in pod["metadata"]


def waits_for(pod):
    for status in pod["status"].get("containerStatuses", []):
        for state in status.get("state", {}).values():
            if "reason" in state:
                return f"{state['reason']} {state.get('message', '')[:200]}"
    return next((c.get("message", "") for c in pod["status"].get("conditions", []) if c["status"] != "True"), "")
