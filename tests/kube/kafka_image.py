"""Builds a substitute for the image apache/kafka, which cannot be pulled, from the local Java and Kafka's jars."""

import glob
import os
import shutil
import tempfile
from typing import Any

from harness import deps
from harness.tree import import_script
from kube import client_image

oci = import_script("operator/image/oci.py")
programs = import_script("operator/image/programs.py")

NAME = "docker.io/apache/kafka:4.3.1"


def load(lab: Any) -> None:
    if os.path.exists(os.path.join(lab.directory, "images/kafka.tar")):
        return
    home = os.path.dirname(os.path.dirname(os.path.realpath(shutil.which("java") or "java")))
    tree = oci.Tree()
    programs.add_system(tree, [home + "/lib/server/libjvm.so", home + "/lib/libjli.so"])
    for part in "bin", "lib", "conf":
        client_image.add_folder(tree, f"{home}/{part}", f"opt/java/{part}")
    for jar in glob.glob(deps.ecosystem_lib(True) + "/*.jar"):
        if "rocksdb" not in jar:
            tree.file("opt/kafka/libs/" + os.path.basename(jar), jar)
    with tempfile.TemporaryDirectory() as folder:
        oci.write_archive(folder + "/kafka.tar", NAME, [tree], {"Env": ["PATH=/opt/java/bin"]})
        lab.load(folder + "/kafka.tar")
