#!/usr/bin/env python3
"""Real clients against one node: Moldau, or Apache Kafka as the oracle for the same tests.

usage: run.py --moldau BINARY [--against kafka | --cluster | --bucket | --compare [--seed N] [--seeds N] [--record]]
              [--only WORD[,WORD]] [--long] [--install] [--keep]"""

import argparse
import os
import shutil
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from client import (
    badgroups,
    badinput,
    badtransactions,
    client_metrics,
    clients,
    commands,
    consumer_groups,
    ecosystem,
    pacedgroups,
    rack_producers,
    rolling,
    storage,
    streams_groups,
    test_share_groups,
    through_bucket,
    tools,
    transactions,
)
from client.compare import live, recorded
from harness import deps, node as nodes
from harness.dev import MoldauCluster
from harness.process import kill_all
from harness.seed import default_seed
from harness.suite import Suite, exit_on_sigterm


class Context:
    """What the tests need to make nodes of the kind that is tested."""

    def __init__(self, arguments, folder):
        self.against, self.binary, self.install, self.folder = (arguments.against, arguments.moldau, arguments.install, folder)
        self.long = arguments.long
        self.count = 0
        self.make_cluster = MoldauCluster

    def new_folder(self):
        self.count += 1
        folder = os.path.join(self.folder, f"node{self.count}")
        os.makedirs(folder)
        return folder

    def new_kafka(self, settings=None):
        return nodes.Kafka(self.new_folder(), deps.kafka_lib(self.install), settings)

    def new_node(self, settings=None, data=None):
        """A node of its own, not started. `settings` are broker configs under Kafka's names."""
        if self.against == "kafka":
            return self.new_kafka(settings)
        return nodes.Moldau(self.new_folder(), self.binary, settings, data)

    def new_cluster(self, settings=None):
        """Three brokers, not started: of Moldau only."""
        return self.make_cluster(self.new_folder(), self.binary, settings)


def run_suite(suite, context, install):
    node = context.new_node()
    print(f"{node.name} ready in {node.start():.2f} s on {node.bootstrap}, data in {context.folder}", flush=True)
    clients.run_clients(suite, node, install)
    tools.run_tools(suite, node, install, context.folder)
    consumer_groups.run_consumer_groups(suite, node, install, context.folder, context.long)
    node.stop()
    tools.run_dump_log(suite, node, install, context.folder)
    test_share_groups.run_share_groups(suite, context)
    transactions.run_transactions(suite, context)
    ecosystem.run_ecosystem(suite, context)
    client_metrics.run_client_metrics(suite, context)
    streams_groups.run_streams_groups(suite, context)
    commands.run_commands(suite, context)
    badinput.run_bad_input(suite, context)
    badgroups.run_bad_groups(suite, context)
    pacedgroups.run_paced_groups(suite, context)
    badtransactions.run_bad_transactions(suite, context)
    storage.run_storage(suite, context)
    recorded.run_recorded(suite, context)
    if context.against != "kafka":
        rack_producers.run_rack_producers(suite, os.path.dirname(os.path.abspath(context.binary)), install)
        rolling.run_rolling(suite, context, everybody=False)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--moldau", default="build/release/bin/moldau", help="the program under test")
    parser.add_argument("--against", choices=["moldau", "kafka"], default="moldau")
    parser.add_argument("--cluster", action="store_true",
                        help="only the clients, all of them, on three brokers that are restarted in turn")
    parser.add_argument("--bucket", action="store_true",
                        help="only the tests that suit three brokers, with topics that replicate through a bucket")
    parser.add_argument("--compare", action="store_true",
                        help="only random steps, sent to Moldau and to Apache Kafka, whose answers are compared")
    parser.add_argument("--seed", type=int, default=0, help="the first one that is compared")
    parser.add_argument("--seeds", type=int, default=0, help="how many are compared; without it one if --seed is given, or 10")
    parser.add_argument("--record", action="store_true", help="keep Apache Kafka's answers, for runs without it")
    parser.add_argument("--only", help="tests whose name contains one of these words")
    parser.add_argument("--long", action="store_true", help="also run the tests that take too long for CI")
    parser.add_argument("--install", action="store_true", help="fetch languages that are missing; nothing is skipped")
    parser.add_argument("--keep", action="store_true", help="keep the data directories")
    arguments = parser.parse_args()
    exit_on_sigterm()
    folder = tempfile.mkdtemp(prefix="moldau-client-")
    suite = Suite("client", arguments.only, arguments.install)
    context = Context(arguments, folder)
    try:
        if arguments.cluster:
            rolling.run_rolling(suite, context, everybody=True)
        elif arguments.bucket:
            through_bucket.run_through_bucket(suite, context)
        elif arguments.compare and arguments.record:
            live.record(suite, context, arguments.seed or 1)
        elif arguments.compare:
            count = arguments.seeds or (1 if arguments.seed else 10)
            live.compare(suite, context, arguments.seed or default_seed(), count)
        else:
            run_suite(suite, context, arguments.install)
    finally:
        kill_all()
        if arguments.keep:
            print(f"kept {folder}")
        else:
            shutil.rmtree(folder, ignore_errors=True)
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
