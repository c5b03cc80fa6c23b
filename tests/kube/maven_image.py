"""Builds a substitute for Maven's official image, which cannot be pulled, from the local Java, Maven and tools.

It has only programs that the official image has too, so a script that needs another one fails here."""

import os
import shutil
from pathlib import Path
from typing import Any

from harness import deps
from harness.tree import import_script
from kube import client_image, kafka_image

oci = import_script("operator/image/oci.py")
programs = import_script("operator/image/programs.py")

NAME = "docker.io/library/maven:3.9-eclipse-temurin-21"
TOOLS = ("sh awk cat chmod curl cut dirname expr find grep gzip head ls mkdir mv od readlink rm rmdir sed sha256sum "
         "sha512sum tail tar tr uname")
GOAL = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies"


def installed(program: str) -> str:
    return os.path.realpath(shutil.which(program) or program)


def load(lab: Any) -> None:
    if os.path.exists(os.path.join(lab.directory, "images/maven.tar")):
        return
    deps.require_java()
    java, maven = (str(Path(installed(each)).parents[1]) for each in ("java", "mvn"))
    tools = {name: installed(name) for name in TOOLS.split()}
    tree = oci.Tree()
    programs.add_system(tree, [java + "/lib/server/libjvm.so", java + "/lib/libjli.so", *tools.values()])
    for name, path in tools.items():
        tree.file("usr/bin/" + name, path)
    for part in "bin", "lib", "conf":
        client_image.add_folder(tree, f"{java}/{part}", f"opt/java/{part}")
    for part in "bin", "boot", "lib", "conf":
        client_image.add_folder(tree, f"{maven}/{part}", f"usr/share/maven/{part}")
    tree.link("usr/bin/mvn", "/usr/share/maven/bin/mvn")
    # Like the official image, it is made for root, and does not know the user of the workers' Pods.
    tree.text("etc/passwd", "root:x:0:0:root:/root:/bin/sh\n")
    variables = ["PATH=/opt/java/bin:/usr/bin", "JAVA_HOME=/opt/java", "MAVEN_CONFIG=/root/.m2"]
    kafka_image.load_tree(lab, "maven", NAME, tree, {"Env": variables, "Cmd": ["mvn"]})


def central() -> Path:
    """Returns a repository with the part of Maven Central that Maven needs to run the goal of fetch.sh."""
    deps.require_java()
    folder = os.path.join(deps.CACHE, "maven-central-" + GOAL.split(":")[2])
    with deps.once(folder) as fill:
        if fill:
            Path(folder, "pom.xml").write_text("<project><modelVersion>4.0.0</modelVersion><groupId>test</groupId>"
                                               "<artifactId>empty</artifactId><version>1</version></project>")
            deps.download("mvn", "-B", "-q", f"-Dmaven.repo.local={folder}/repository", GOAL, cwd=folder)
    return Path(folder, "repository")
