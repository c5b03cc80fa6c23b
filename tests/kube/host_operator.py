"""Runs a program of the host as the operator, in the chart's own Pod. It is meant for builds with a sanitizer.

The lab's machines see the host's files. The Pod mounts the program, the folders that the sanitizers' options name, and
the host's /usr for the libraries and the symbolizer. It keeps its ServiceAccount, arguments and probes."""

import json
import re
from pathlib import Path

from harness.checks import equal
from harness.sanitizer import sanitizer_variables
from kube.world import SYSTEM, World, until


def mounts_of(program: Path) -> dict[str, bool]:
    """Returns the paths to mount, and whether each is read-only."""
    options = " ".join(sanitizer_variables().values())
    named = re.findall(r"""\b(log_path|suppressions)=(?:'(/[^']*)'|"(/[^"]*)"|(/[^\s:]*))""", options)
    return {"/usr": True, str(program): True,
            **{str(Path("".join(path)).parent): key != "log_path" for key, *path in named}}


def start(world: World, program: Path) -> None:
    """Replaces the installed operator, and waits until the new one is the only one and leads."""
    program = program.resolve(strict=True)
    mounts = list(enumerate(mounts_of(program).items()))
    container = {
        "name": "operator", "command": [str(program)], "resources": {"limits": None},
        "env": [{"name": name, "value": value} for name, value in sanitizer_variables().items()],
        "volumeMounts": [{"name": f"host-{index}", "mountPath": path, "readOnly": is_read_only}
                         for index, (path, is_read_only) in mounts]}
    # The host's files may belong to root alone, and the sanitizers need a system call that seccomp would refuse.
    pod = {"containers": [container],
           "securityContext": {"runAsNonRoot": False, "runAsUser": 0, "seccompProfile": {"type": "Unconfined"}},
           "volumes": [{"name": f"host-{index}", "hostPath": {"path": path}} for index, (path, _) in mounts]}
    stop(world)
    world.lab.kubectl("label", "--overwrite", "namespace", SYSTEM, "pod-security.kubernetes.io/enforce=privileged")
    world.lab.kubectl("patch", "deployment", "moldau", "-n", SYSTEM, "--patch",
                      json.dumps({"spec": {"replicas": 1, "template": {"spec": pod}}}))
    until(f"{program} is ready and leads", 60, world.operator_leads, explain=lambda: world.told(SYSTEM))
    equal([each["spec"]["containers"][0]["command"] for each in world.api.list("Pod", SYSTEM)], [[str(program)]],
          "the operators that run")


def stop(world: World) -> None:
    """Ends the operator with SIGTERM, so that a sanitizer sees its shutdown too."""
    world.lab.kubectl("scale", "deployment", "moldau", "-n", SYSTEM, "--replicas=0")
    until("the operator has stopped", 60, lambda: not world.api.list("Pod", SYSTEM), explain=lambda: world.told(SYSTEM))
