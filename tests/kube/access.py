"""Runs kubectl and helm for one cluster. They see only its kubeconfig, whatever the user's environment selects."""

import abc
import os
import subprocess

# These variables would override the kubeconfig's server, credentials or namespace, or where Helm keeps releases.
OVERRIDES = "HELM_KUBE", "HELM_NAMESPACE", "HELM_DRIVER", "KUBERNETES_"


class Access(abc.ABC):
    namespace = "default"  # The kubeconfig's context has this namespace.

    def __init__(self, directory: str) -> None:
        self.directory = os.path.abspath(directory)
        self.kubeconfig = os.path.join(self.directory, "kubeconfig")

    @abc.abstractmethod
    def programs(self) -> str:
        """Returns the folder with kubectl and helm."""

    def environment(self) -> dict[str, str]:
        inherited = {name: value for name, value in os.environ.items() if not name.startswith(OVERRIDES)}
        return {**inherited, "KUBECONFIG": self.kubeconfig, "KUBERC": "off",
                "KUBECACHEDIR": f"{self.directory}/cache", "PATH": self.programs() + os.pathsep + os.environ["PATH"]}

    def run(self, *command: str, timeout: float = 120) -> str:
        """Returns what the command printed, and raises RuntimeError if it fails."""
        result = subprocess.run(command, env=self.environment(), stdin=subprocess.DEVNULL, capture_output=True,
                                text=True, timeout=timeout)
        if result.returncode:
            raise RuntimeError(f"{' '.join(command)}: {result.stderr.strip()[-2000:]}")
        return result.stdout

    def kubectl(self, *arguments: str, timeout: float = 120) -> str:
        return self.run("kubectl", *arguments, timeout=timeout)

    def admission_kinds(self, ending: str = "") -> list[str]:
        """Returns the resources for admission policies that this API server has. They differ between versions."""
        listed = self.kubectl("api-resources", "--api-group=admissionregistration.k8s.io", "-o", "name")
        return [name for name in listed.split() if "admissionpolic" + ending in name]
