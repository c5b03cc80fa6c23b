"""A cluster that the user names, such as kind, in place of the lab. The tests reach only its API server.

They refuse a cluster that has anything of Moldau, so whatever it has afterwards is theirs to remove."""

import contextlib
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import tarfile
import tempfile
from collections.abc import Iterable, Iterator
from pathlib import Path

from harness import deps
from harness.tree import ROOT
from kube import lab
from kube.access import Access
from kube.api import Api, ProxiedApi
from kube.world import OWNED, SYSTEM, default_class, namespace_object, until

ARCHIVES = ROOT / "build/image"
OF_MOLDAU = re.compile(r"/moldau($|[-.])|\.moldau\.dev$")
# These scenarios run only on the lab. So must every new one that changes more than its namespaces and the chart.
NEEDS_LAB = {
    "kills a Node": "node-dies machine-lost volume-lost recover-controllers",
    "drains Nodes": "drained rolls-and-drains late-ports",
    "stops the API server": "api-gone slow-api",
    "runs commands on a Node or beside the API server": "new-key mirror-maker debezium connect-plugins",
    "opens the files of volumes": "volumes full-volumes recover-replicas recover-disks",
    "needs its expandable volumes": "changes cannot-grow",
    "needs its zones or addresses": "racks mistyped-rack outside zones",
    "needs MutatingAdmissionPolicies": "rewritten helm last-chart",
    "changes admission or the CRDs of others for the whole cluster": "assigned routes",
    "gives Prometheus the API server's token": "observed",
}


class Refused(Exception):
    """The tests cannot use the cluster. The message says what the user can do."""


class NamedCluster(Access):
    namespace = "moldau-test"
    api: Api

    def __init__(self, directory: str, context: str, loader: str | None) -> None:
        super().__init__(directory)
        self.context, self.loader = context, shlex.split(loader or "")
        os.mkdir(os.path.join(directory, "images"))

    def programs(self) -> str:
        return lab.build()

    def copy_context(self, kubeconfig: str | None) -> None:
        """Writes a kubeconfig that has only the named context. Nothing else reads the user's files."""
        command = [f"{self.programs()}/kubectl", "config", "view", "--minify", "--flatten", "--output=json",
                   f"--context={self.context}"]
        command += [f"--kubeconfig={kubeconfig}"] if kubeconfig else []
        config = json.loads(deps.call(*command))
        config["contexts"][0]["context"]["namespace"] = self.namespace
        Path(self.kubeconfig).touch(0o600)
        Path(self.kubeconfig).write_text(json.dumps(config))

    @contextlib.contextmanager
    def proxy(self) -> Iterator[None]:
        """kubectl authenticates for `api`, so every kind of credentials works. The proxy outlives a Ctrl-C."""
        path = os.path.join(self.directory, "api")
        with subprocess.Popen(["kubectl", "proxy", f"--unix-socket={path}"], env=self.environment(),
                              stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, start_new_session=True) as process:
            try:
                self.api = ProxiedApi(path)
                until("kubectl proxy answers", 30, lambda: self.api.request("GET", "/version"))
                yield
            finally:
                process.terminate()

    def footprint(self) -> list[str]:
        """Returns the namespaces and the cluster-wide objects of Moldau and of its tests, as KIND/NAME."""
        kinds = ",".join(["crd", "clusterrole", "clusterrolebinding", *self.admission_kinds()])
        found = [name for name in self.kubectl("get", kinds, "-o", "name").split() if OF_MOLDAU.search(name)]
        return found + [f"namespace/{meta['name']}" for each in self.api.list("Namespace")
                        if (meta := each["metadata"])["name"] in (SYSTEM, self.namespace)
                        or OWNED in meta.get("labels", {})]

    def start(self, images: Iterable[str]) -> Api:
        self.api.apply(namespace_object(self.namespace))
        until("the namespace has its ServiceAccount", 60,
              lambda: self.api.get("ServiceAccount", "default", self.namespace))
        try:
            self.load(*images)
        except deps.Missing as reason:
            raise Refused(reason) from None
        return self.api

    def load(self, *images: str) -> None:
        """Raises deps.Missing unless the Nodes have these images. The archives are kept for the user to load."""
        missing = {}
        for image in map(Path, images):
            kept = ARCHIVES / image.name
            if not (kept.exists() and kept.samefile(image)):
                shutil.copy(image, kept)
            if self.loader:
                try:
                    self.run(*self.loader, str(kept), timeout=600)
                except (OSError, RuntimeError) as error:
                    raise Refused(f"The command of --load failed: {error}") from None
            with tarfile.open(kept) as archive:
                name = json.load(archive.extractfile("manifest.json"))[0]["RepoTags"][0]  # type: ignore[arg-type]
            if self.nodes_have(name):
                Path(self.directory, "images", image.name).touch()
            else:
                missing[name] = str(kept)
        if missing:
            raise deps.Missing(f"The Nodes of {self.context} lack {', '.join(missing)}, which no registry has. With "
                               f"kind, run `kind load image-archive {shlex.join(missing.values())}`, or add "
                               "--load 'kind load image-archive'.")

    def nodes_have(self, image: str) -> bool:
        """Asks each Node that takes Pods to start the image without pulling it. A Node's status lists only some."""
        container = {"name": "probe", "image": image, "imagePullPolicy": "Never", "command": ["/absent"],
                     "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}
        spec = {"restartPolicy": "Never", "containers": [container], "automountServiceAccountToken": False,
                "securityContext": {"runAsNonRoot": True, "runAsUser": 1, "seccompProfile": {"type": "RuntimeDefault"}}}
        for node in self.api.list("Node"):
            if all(taint["effect"] == "PreferNoSchedule" for taint in node["spec"].get("taints", [])):
                self.api.request("POST", self.api.path("Pod", self.namespace), {
                    "metadata": {"generateName": "probe-"}, "spec": {**spec, "nodeName": node["metadata"]["name"]}})

        def has_image(pod: str) -> bool:
            def outcome() -> str | None:
                status = self.api.get("Pod", pod, self.namespace)["status"]
                return "lacks" if "ErrImageNeverPull" in str(status) else "has" if status["phase"] == "Failed" else None
            found = until(f"the Pod {pod} tries to start {image}", 120, outcome)
            self.api.delete("Pod", pod, self.namespace, grace=0)
            return found == "has"

        return all([has_image(pod["metadata"]["name"]) for pod in self.api.list("Pod", self.namespace)
                    if pod["metadata"].get("generateName") == "probe-"])

    def clean(self) -> None:
        """Removes the operator together with all else, so it also has to remove the operator's finalizers."""
        def is_clean() -> bool:
            if not (left := self.footprint()):
                return True
            self.kubectl("delete", "--wait=false", "--ignore-not-found", *left)
            for crd in self.api.list("CustomResourceDefinition"):
                if crd["spec"]["group"] == "moldau.dev":
                    for each in self.api.list(kind := crd["spec"]["names"]["kind"]):
                        if (meta := each["metadata"]).get("finalizers"):
                            self.api.patch(kind, meta["name"], meta["namespace"], {"metadata": {"finalizers": None}})
            return False

        print(f"kube: removing what the tests created in {self.context}", flush=True)
        # After a Ctrl-C, `./dev test` sends SIGTERM to a suite that takes this long.
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        until("all is removed", 600, is_clean, every=2, explain=lambda: " ".join(self.footprint()))


@contextlib.contextmanager
def borrowed(context: str, kubeconfig: str | None, loader: str | None, keep: bool) -> Iterator[NamedCluster]:
    """Yields the cluster if the tests may use it, and then removes what they have created, unless `keep` is set."""
    with tempfile.TemporaryDirectory(prefix="moldau-kube-") as directory, contextlib.ExitStack() as stack:
        cluster = NamedCluster(directory, context, loader)
        try:
            cluster.copy_context(kubeconfig)
            cluster.kubectl("get", "--raw=/version", "--request-timeout=20s")
            stack.enter_context(cluster.proxy())
            found = cluster.footprint()
        except RuntimeError as error:
            raise Refused(f"The context {context} cannot be used: {' '.join(str(error).split())}") from None
        if found:
            raise Refused(f"The cluster of {context} already has Moldau or its tests, so it was left alone. It has "
                          f"{', '.join(found)}.")
        if not default_class(cluster.api):
            raise Refused(f"The cluster of {context} has no default StorageClass.")
        if not keep:
            stack.callback(cluster.clean)
        yield cluster


def why_only_on_lab(scenario: str) -> str | None:
    return next((f"It runs only on the test cluster, because it {reason}."
                 for reason, names in NEEDS_LAB.items() if scenario in names.split()), None)
