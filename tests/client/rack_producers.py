"""franz-go sends records without a key to the leaders in its rack (KIP-1123)."""

import json
import subprocess

from harness import deps
from harness.checks import check, equal
from harness.cluster import Cluster, Commands
from harness.sanitizer import scaled
from harness.suite import Suite


def produce_in_a_rack(folder: str, binaries: str, install: bool) -> None:
    program = deps.go(install)
    cluster = Cluster(folder, binaries, brokers=2, controllers=1)
    for broker in cluster.brokers:
        broker.settings["broker.rack"] = f"rack-{broker.id}"
    cluster.start()
    commands = Commands(binaries, cluster.bootstrap)
    commands.run("topic", "create", "t", "-p", "4", "-r", "2")
    leaders = [each["leader"] for each in json.loads(commands.run("partition", "list", "t", "--json"))]

    def leaders_from(rack: str) -> set[int]:
        done = subprocess.run([program, "franz", "rack", cluster.bootstrap, "t", rack], capture_output=True, text=True,
                              timeout=scaled(90))
        check(done.returncode == 0, f"franz-go failed: {done.stdout}{done.stderr}")
        return {leaders[int(each)] for each in done.stdout.split()}

    equal(leaders_from("rack-2"), {2}, "the leaders of the records")
    equal(leaders_from("elsewhere"), {1, 2}, "the leaders of the records from a rack without brokers")


def run_rack_producers(suite: Suite, binaries: str, install: bool) -> None:
    suite.run_in_folder("racks: franz-go produces to the leaders in its rack",
                        lambda folder: produce_in_a_rack(folder, binaries, install))
