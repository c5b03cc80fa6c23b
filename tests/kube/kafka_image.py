"""Builds a substitute for the image apache/kafka, which cannot be pulled, from the local Java and Kafka's jars.

Like the original, it has the jars in /opt/kafka/libs and names its user instead of giving the ID. It has no shell."""

import glob
import os
import shutil
import tempfile
from collections.abc import Iterable
from typing import Any

from harness import deps
from harness.tree import import_script
from kube import client_image
from kube.lab import Lab

oci = import_script("operator/image/oci.py")
programs = import_script("operator/image/programs.py")

NAME = "docker.io/apache/kafka:4.3.1"
LICENSE = "/usr/share/common-licenses/Apache-2.0"  # The image has this file as /opt/kafka/LICENSE.
NOT_NEEDED = ("lib/src.zip", "lib/ct.sym", "lib/server/classes_nocoops.jsa")


def load(lab: Lab) -> None:
    if os.path.exists(os.path.join(lab.directory, "images/kafka.tar")):
        return
    jars = glob.glob(deps.ecosystem_lib(True) + "/*.jar")
    home = os.path.dirname(os.path.dirname(os.path.realpath(shutil.which("java") or "java")))
    tree = oci.Tree()
    programs.add_system(tree, [home + "/lib/server/libjvm.so", home + "/lib/libjli.so"])
    for part in "bin", "lib", "conf":
        client_image.add_folder(tree, f"{home}/{part}", f"opt/java/{part}")
    for path in NOT_NEEDED:
        tree.entries.pop("opt/java/" + path, None)
    for jar in jars:
        if "rocksdb" not in jar:
            tree.file("opt/kafka/libs/" + os.path.basename(jar), jar)
    tree.file("opt/kafka/LICENSE", LICENSE)
    tree.text("etc/passwd", "root:x:0:0::/:/sbin/nologin\nappuser:x:1000:1000::/home/appuser:/sbin/nologin\n")
    load_tree(lab, "kafka", NAME, tree, {"User": "appuser", "Env": ["PATH=/opt/java/bin"]})


def load_plugin(lab: Lab, name: str, jars: Iterable[str]) -> str:
    """Loads an image that has only these jars, in its root directory. Returns its reference."""
    tree, reference = oci.Tree(), f"localhost/plugin-{name}:1"
    for jar in jars:
        tree.file(os.path.basename(jar), jar)
    load_tree(lab, "plugin-" + name, reference, tree, {})
    return reference


def load_tree(lab: Lab, name: str, reference: str, tree: Any, config: dict[str, Any]) -> None:
    """Loads an image of one layer. Compressing it would take longer than all the rest."""
    with tempfile.TemporaryDirectory() as folder:
        oci.write_archive(f"{folder}/{name}.tar", reference, [tree], config, compression=0)
        lab.load(f"{folder}/{name}.tar")
