"""Tests how a run chooses its cluster and treats a named one. A listener on loopback is the current context's server.

The first tests run with `./dev test driver`. The last one needs the lab, with the operator in it."""

import contextlib
import json
import os
import select
import socket
import subprocess
import sys
import tempfile
from pathlib import Path
from unittest import mock

from harness.checks import check, equal
from harness.tree import ROOT
from kube import test_long, test_short
from kube.named_cluster import NEEDS_LAB
from kube.steps import expect


@contextlib.contextmanager
def decoy(home):
    """Yields an environment in which every default leads to the listener. Fails if anything has connected to it."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        server, config = f"http://127.0.0.1:{listener.getsockname()[1]}", home / ".kube/config"
        config.parent.mkdir()
        config.write_text(json.dumps({
            "current-context": "decoy", "clusters": [{"name": "decoy", "cluster": {"server": server}}],
            "contexts": [{"name": "decoy", "context": {"cluster": "decoy"}}]}))
        yield {"HOME": str(home), "KUBECONFIG": str(config), "KUBERNETES_MASTER": server,
               "HELM_KUBEAPISERVER": server, "HELM_KUBECONTEXT": "decoy"}
        check(not select.select([listener], [], [], 0)[0], "the current context's server was contacted")


def run_py(variables, *words):
    result = subprocess.run([sys.executable, ROOT / "tests/kube/run.py", *words], env=os.environ | variables,
                            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
    check(result.returncode != 0, f"{words} succeeded")
    return result.stdout + result.stderr


def test_only_a_name_selects_a_cluster(folder):
    with decoy(folder) as variables:
        expect(run_py(variables, "--kubeconfig", variables["KUBECONFIG"]), "need --context NAME")
        expect(run_py(variables, "--context", ""), "must not be empty")
        expect(run_py(variables, "--context", "decoy", "--dir", folder), "cannot be combined")


def test_the_scenarios_that_need_the_lab_exist(folder):
    known = {name for part in (test_short.SHORT, *test_long.PARTS.values()) for name, _ in part}
    equal(set(" ".join(NEEDS_LAB.values()).split()) - known, set(), "unknown scenarios")


def named_cluster(world):
    with tempfile.TemporaryDirectory() as home, decoy(Path(home)) as variables:
        programs = {"MOLDAU_KUBE_CACHE": str(Path(world.lab.programs()).parent)}
        with mock.patch.dict(os.environ, variables):
            expect(world.lab.run("helm", "list", "--all-namespaces"), "moldau-system")
            expect(world.lab.kubectl("get", "namespaces"), "moldau-system")
        expect(run_py(variables | programs, "--context", "absent"), "The context absent cannot be used")
        output = run_py(variables | programs, "--context", "kubelab", "--kubeconfig", world.lab.kubeconfig)
    expect(output, "already has Moldau")
    check(world.operator_leads() and not world.api.get("Namespace", "moldau-test"), "the refused cluster was changed")


def run_named_cluster(suite, world):
    suite.run("kube: named: the current context is not used, and a cluster with Moldau is refused",
              lambda: named_cluster(world))
