"""The quorum changes while it serves: one controller becomes three, the founder leaves, three become one again. The
brokers follow, although their configuration names only the founder."""

import json
import os

from harness.checks import check, equal
from harness.cluster import Cluster, Commands, Controller
from harness.ports import free_port
from harness.wait import until


class QuorumCommands(Commands):
    def quorum(self):
        return json.loads(self.run("quorum", "status", "--json"))

    def voters(self):
        return sorted(each["id"] for each in self.quorum()["members"]
                      if each["role"] == "controller" and each["state"] != "joining")

    def add(self, number, address):
        """An addition goes on after its request has timed out, so a later request may find a voter."""
        def is_added():
            output = self.run("quorum", "add", str(number), address, "--json", code=None)
            return '"voter": true' in output or "DUPLICATE_VOTER" in output

        until(f"controller {number} votes", 20, is_added)

    def remove(self, number):
        """A leader hands over first: then the next one is asked."""
        until(f"controller {number} removed", 20, lambda: "VOTER" in self.run(
            "quorum", "remove", str(number), "--yes", code=None) or number not in self.voters())


def grow_and_shrink(folder, binaries):
    cluster = Cluster(folder, binaries, brokers=2, controllers=1)
    cluster.start()
    commands = QuorumCommands(binaries, cluster.bootstrap)
    commands.run("topic", "create", "first", "-p", "3", "-r", "2")
    equal(commands.voters(), [1], "voters of a new cluster")

    founder = cluster.controllers[0]
    added = []
    for number in (2, 3):
        port = free_port()
        each = Controller(os.path.join(folder, f"controller-{number}"), os.path.join(binaries, "moldau-controller"),
                          number, port, founder.settings["controller.quorum.voters"])
        each.launch()
        commands.add(number, f"127.0.0.1:{port}")
        each.await_ready()
        added.append(each)
    equal(commands.voters(), [1, 2, 3], "voters after two were added")
    cluster.controllers += added

    # The brokers ask who votes once a second; they were told of nobody but the founder.
    until("the brokers know the new controllers", 20,
          lambda: all(broker.metric("moldau_controllers_known") == 3 for broker in cluster.brokers))
    founder.kill()
    commands.run("topic", "create", "second", "-p", "3", "-r", "2")
    check(commands.quorum()["leader"] in (2, 3), "one of the new ones leads")

    # It comes back, finds itself a voter still, and is let go.
    founder.start()
    commands.remove(1)
    equal(commands.voters(), [2, 3], "voters without the founder")
    equal(founder.stop().status, 0, "the founder's end")
    cluster.controllers.remove(founder)
    commands.run("topic", "create", "third", "-p", "3", "-r", "2")
    commands.remove(3)
    equal(commands.voters(), [2], "the last voter")
    commands.run("quorum", "remove", "2", "--yes", code=1)
    commands.run("topic", "create", "fourth")
    listed = commands.run("topic", "list")
    for topic in ("first", "second", "third", "fourth"):
        check(topic in listed, f"{topic} is gone: {listed}")
    cluster.stop_cleanly()


def run_quorum(suite, binaries):
    suite.run_in_folder("quorum: from one controller to three, without the founder, and back to one",
                        lambda folder: grow_and_shrink(folder, binaries))
