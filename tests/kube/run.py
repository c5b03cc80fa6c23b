#!/usr/bin/env python3
"""The whole of it on a real Kubernetes of three nodes on this machine: the image, the operator, clusters and topics, with
real clients in pods.

usage: run.py --image FILE.tar --binaries DIRECTORY [--all | --part NAME | --operator PROGRAM] [--only WORD]
              [--dir DIRECTORY | --context NAME [--kubeconfig FILE] [--load COMMAND]] [--keep]

--all runs the long tests too, and --part only one part of them. --operator runs the short scenarios with that program as
the operator. --dir uses a lab that runs there, and leaves it. --context uses that cluster instead of a lab, and --load
is the command that gives it an image archive. --keep leaves what the run started."""

import argparse
import contextlib
import os
import re
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness.ports import free_port
from harness.suite import Suite, exit_on_sigterm
from harness.tree import ROOT, import_script
from kube import (
    client_image,
    host_operator,
    named_cluster,
    old_images,
    test_image,
    test_long,
    test_named_cluster,
    test_plugin_install,
    test_short,
    test_tutorial,
)
from kube.lab import Lab
from kube.world import NEXT, World

moldau_image = import_script("operator/image/image.py")


class WholeWords(Suite):
    """--only WORD,WORD: tests with such a word in their name; `rest` is no part of `restricted`."""

    def __init__(self, only, is_on_lab):
        super().__init__("kube", only, must_run_all=is_on_lab)
        self.is_on_lab = is_on_lab

    def skips(self, scenario, full_name):
        """Reports a scenario as skipped if it cannot run on this cluster."""
        reason = not self.is_on_lab and named_cluster.why_only_on_lab(scenario)
        if reason:
            self.report(full_name, "skip", reason, 0)
        return bool(reason)

    def wants(self, name):
        return not self.only or any(re.search(rf"\b{re.escape(word)}\b", name) for word in self.only.split(","))


def options():
    parser = argparse.ArgumentParser(allow_abbrev=False)
    parser.add_argument("--image", default=os.path.join(ROOT, "build/image/moldau.tar"))
    parser.add_argument("--binaries", default=os.path.join(ROOT, "build/release/bin"))
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--all", action="store_true")
    which.add_argument("--part", choices=test_long.PARTS)
    which.add_argument("--operator", type=Path)
    parser.add_argument("--only", default="")
    parser.add_argument("--dir", default="")
    parser.add_argument("--keep", action="store_true")
    for option in "--context", "--kubeconfig", "--load":
        parser.add_argument(option)
    arguments = parser.parse_args()
    # kubectl would take an empty name for the current context, and an empty path for the default file.
    if "" in (arguments.context, arguments.kubeconfig):
        parser.error("--context and --kubeconfig must not be empty")
    if not arguments.context and (arguments.kubeconfig or arguments.load):
        parser.error("--kubeconfig and --load need --context NAME; the current context is never used")
    if arguments.context and (arguments.dir or arguments.operator):
        parser.error("--dir and --operator need the test cluster, so they cannot be combined with --context")
    return arguments


@contextlib.contextmanager
def cluster_of(arguments):
    if arguments.context:
        with named_cluster.borrowed(arguments.context, arguments.kubeconfig, arguments.load, arguments.keep) as cluster:
            yield cluster
        return
    lab = Lab(arguments.dir or f"/tmp/moldau-kube-test-{os.getpid()}", 3, free_port())
    try:
        yield lab
    finally:
        if not arguments.keep and not arguments.dir:
            lab.down()


def run_scenarios(suite, arguments, long_tests):
    with cluster_of(arguments) as cluster, tempfile.TemporaryDirectory(prefix="moldau-kube-images-") as folder:
        world = World(cluster, arguments.binaries)
        following, client = os.path.join(folder, "next.tar"), os.path.join(folder, "client.tar")
        moldau_image.build(arguments.binaries, following, NEXT)
        client_image.build(client)
        wants_old = any(name in ("releases", "old-volumes") for name, _, _ in long_tests)
        world.start([arguments.image, following, client, *(old_images.build(folder) if wants_old else [])])
        # A lab that was there before may have an operator already.
        if not (arguments.part or arguments.operator or arguments.dir):
            test_tutorial.run_tutorial(suite, world)
        world.install()
        if arguments.operator:
            host_operator.start(world, arguments.operator)
        if not arguments.part:
            if suite.is_on_lab:
                test_named_cluster.run_named_cluster(suite, world)
            test_short.run_short(suite, world)
        test_long.run_long(suite, world, long_tests)
        if arguments.operator:
            host_operator.stop(world)


def main():
    arguments = options()
    exit_on_sigterm()
    suite = WholeWords(arguments.only, is_on_lab=not arguments.context)
    parts = list(test_long.PARTS) if arguments.all else [arguments.part] if arguments.part else []
    long_tests = test_long.wanted(suite, parts)
    if suite.is_on_lab:  # These tests use no cluster, but need root.
        is_usual = not arguments.part and not arguments.operator
        if is_usual:
            test_image.run_image(suite, arguments.image, arguments.binaries)
        if is_usual or "integrations" in parts:
            test_plugin_install.run_plugin_install(suite, arguments.binaries, "integrations" in parts)
    try:
        run_scenarios(suite, arguments, long_tests)
    except named_cluster.Refused as reason:
        suite.report("kube: the named cluster can be used", "FAIL", str(reason), 0)
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
