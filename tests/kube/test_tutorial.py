"""Runs the steps of docs/guide/tutorial.md as written, on a test cluster that has the image and no operator yet."""

import subprocess

from docs.pages import Page, shows
from harness.checks import check
from harness.tree import ROOT
from kube.world import until


def run_step(world, step):
    """A step with promised output only reads, so it is repeated until the cluster has settled."""
    results = []

    def attempt():
        result = subprocess.run(["bash", "-euo", "pipefail", "-c", step.script], cwd=ROOT, env=world.lab.environment(),
                                stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=400)
        results.append(result)
        return result.returncode == 0 and (step.output is None or shows(step.output, result.stdout))

    def explain():
        return f"{step.script}{results[-1].stdout}{results[-1].stderr}{world.told(world.lab.namespace)}"

    if step.output is None:
        check(attempt(), f"{step.place} failed:\n{explain()}")
    else:
        until(f"{step.place} prints what the page shows", 120, attempt, every=1, explain=explain)


def tutorial(world):
    steps = Page("docs/guide/tutorial.md").steps()
    check(any(step.output and "consume" in step.script for step in steps), "the tutorial reads no record")
    for step in steps:
        run_step(world, step)
    until("the clean-up leaves no Pod and no PVC", 120,
          lambda: not any(world.api.list(kind, world.lab.namespace) for kind in ("Pod", "PersistentVolumeClaim")),
          explain=lambda: world.told(world.lab.namespace))
    return f"{len(steps)} steps"


def run_tutorial(suite, world):
    suite.run("kube: tutorial: from helm install to a record, and the clean-up", lambda: tutorial(world))
