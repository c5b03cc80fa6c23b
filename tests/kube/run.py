#!/usr/bin/env python3
"""The whole of it on a real Kubernetes of three nodes on this machine: the image, the operator, clusters and topics, with
real clients in pods.

usage: run.py --image FILE.tar --binaries DIRECTORY [--all | --part NAME | --operator PROGRAM] [--only WORD]
              [--dir DIRECTORY] [--keep]

--all runs the long tests too, and --part only one part of them. --operator runs the short scenarios with that program as
the operator. --dir uses a lab that runs there, and leaves it. --keep leaves what the run started."""

import argparse
import os
import re
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness.ports import free_port
from harness.suite import Suite, exit_on_sigterm
from harness.tree import ROOT, import_script
from kube import client_image, host_operator, old_images, test_image, test_long, test_plugin_install, test_short, test_tutorial
from kube.lab import Lab
from kube.world import NEXT, World

moldau_image = import_script("operator/image/image.py")


class WholeWords(Suite):
    """--only WORD,WORD: tests with such a word in their name; `rest` is no part of `restricted`."""

    def wants(self, name):
        return not self.only or any(re.search(rf"\b{re.escape(word)}\b", name) for word in self.only.split(","))


def options():
    parser = argparse.ArgumentParser()
    parser.add_argument("--image", default=os.path.join(ROOT, "build/image/moldau.tar"))
    parser.add_argument("--binaries", default=os.path.join(ROOT, "build/release/bin"))
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--all", action="store_true")
    which.add_argument("--part", choices=test_long.PARTS)
    which.add_argument("--operator", type=Path)
    parser.add_argument("--only", default="")
    parser.add_argument("--dir", default="")
    parser.add_argument("--keep", action="store_true")
    return parser.parse_args()


def main():
    arguments = options()
    exit_on_sigterm()
    suite = WholeWords("kube", arguments.only)
    parts = list(test_long.PARTS) if arguments.all else [arguments.part] if arguments.part else []
    long_tests = test_long.wanted(suite, parts)
    is_usual = not arguments.part and not arguments.operator
    if is_usual:
        test_image.run_image(suite, arguments.image, arguments.binaries)
    if is_usual or "integrations" in parts:
        test_plugin_install.run_plugin_install(suite, arguments.binaries, "integrations" in parts)
    lab = Lab(arguments.dir or f"/tmp/moldau-kube-test-{os.getpid()}", 3, free_port())
    world = World(lab, arguments.binaries)
    with tempfile.TemporaryDirectory(prefix="moldau-kube-images-") as folder:
        following, client = os.path.join(folder, "next.tar"), os.path.join(folder, "client.tar")
        moldau_image.build(arguments.binaries, following, NEXT)
        client_image.build(client)
        wants_old = any(name in ("releases", "old-volumes") for name, _, _ in long_tests)
        try:
            world.start([arguments.image, following, client, *(old_images.build(folder) if wants_old else [])])
            if is_usual and not arguments.dir:  # a lab that was there before may have an operator already
                test_tutorial.run_tutorial(suite, world)
            world.install()
            if arguments.operator:
                host_operator.start(world, arguments.operator)
            if not arguments.part:
                test_short.run_short(suite, world)
            test_long.run_long(suite, world, long_tests)
            if arguments.operator:
                host_operator.stop(world)
        finally:
            if not arguments.keep and not arguments.dir:
                lab.down()
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
