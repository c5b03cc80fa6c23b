"""Upgrades from an earlier release to this one on Kubernetes. `./dev kube test --all` runs this."""


from harness.checks import check, equal
from kube.old_images import LAST, UNSEEN
from kube.steps import PARTITIONS, cluster_condition, create_cluster, patch, uids
from kube.world import IMAGE, Load, ready, until


def upgrade(world, namespace):
    """The first release is rolled forward, back and forward under load, finalized by itself, and then kept out."""
    def wait(what, question):
        until(what, 300, question, explain=lambda: world.told(namespace))

    def all_run(name):
        pods = world.pods(namespace, "demo")
        return len(pods) == 6 and all(ready(pod) and pod["spec"]["containers"][0]["image"] == name for pod in pods)

    def level():
        return world.api.get("Cluster", "demo", namespace)["status"]["level"]

    def refused(name):
        _, reason, message = cluster_condition(world, namespace, "UpgradeBlocked")
        return reason == "DowngradeRefused" and name in message and all_run(IMAGE)

    create_cluster(world, namespace, image=LAST)
    world.topic(namespace, "demo", "upgraded", PARTITIONS)
    load = Load(world, namespace, "demo", "upgraded", PARTITIONS)
    for name in IMAGE, LAST, IMAGE:
        patch(world, namespace, {"image": name})
        wait(f"every pod runs {name}", lambda name=name: all_run(name))
    wait("it is watched", lambda: cluster_condition(world, namespace, "Progressing")[1] == "Finalizing")
    before = level()
    patch(world, namespace, {"updatePolicy": {"finalizeAfterSeconds": 5}})
    wait("the level is finalized", lambda: level() > before)
    pods = uids(world, namespace)
    patch(world, namespace, {"image": LAST})
    wait("a known old image is refused", lambda: refused(LAST))
    equal(uids(world, namespace), pods, "the pods after that")
    patch(world, namespace, {"image": UNSEEN})
    wait("an unknown old image is refused", lambda: refused(UNSEEN))
    check(len(uids(world, namespace).items() - pods.items()) == 1, "more than one pod has tried it")
    return {**load.end(), "said": cluster_condition(world, namespace, "UpgradeBlocked")[2]}
