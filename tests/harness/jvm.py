"""Starts the short-lived Java programs of the tests quickly."""

import hashlib
import os
import shutil

from harness import deps
from harness.ports import free_port
from harness.process import run

FLAGS = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-Dlog4j2.configurationFile={deps.CLIENTS}/kafka/log4j2.yaml")


def java_command(class_path: str, heap: str = "256M") -> list[str]:
    """Returns a command that lacks only the main class. The class path must begin with a folder of Kafka's jars."""
    archive = class_archive(class_path.split(os.pathsep)[0])
    return ["java", f"-Xmx{heap}", *FLAGS, f"-XX:SharedArchiveFile={archive}", "-Xlog:cds*=off", "-cp", class_path]


def class_archive(jars: str) -> str:
    """Returns an archive of the classes that every Kafka client loads, which halves the time of a tool's run.

    The JVM ignores an archive that does not match it or the jars."""
    program = os.path.realpath(shutil.which("java") or "java")
    key = f"{jars} {program} {os.path.getmtime(program)}"
    folder = os.path.join(deps.CACHE, "classes-" + hashlib.sha256(key.encode()).hexdigest()[:12])
    archive, classes, settings = (os.path.join(folder, name) for name in ("archive", "list", "client.properties"))
    with deps.once(folder) as fill:
        if fill:
            with open(settings, "w") as file:
                file.write("request.timeout.ms=200\ndefault.api.timeout.ms=200\n")
            # Nothing listens on the port. The tool fails after it has loaded the client.
            run(["java", *FLAGS, f"-XX:DumpLoadedClassList={classes}", "-cp", jars,
                 "org.apache.kafka.tools.TopicCommand", "--bootstrap-server", f"127.0.0.1:{free_port()}",
                 "--command-config", settings, "--list"], 300, ok=False)
            deps.call("java", "-Xshare:dump", f"-XX:SharedClassListFile={classes}", f"-XX:SharedArchiveFile={archive}",
                      "-cp", jars)
    return archive
