#!/usr/bin/env python3
"""Tests the cross-built programs, packages and image under qemu, beside the programs for x86-64."""

import argparse
import json
import os
import re
import shlex
import sys
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
import test_inventory
from engine import unpack
from harness import process
from harness.checks import check, equal
from harness.cluster import Cluster, Commands
from harness.node import Moldau
from harness.ports import free_port
from harness.suite import Suite
from harness.tree import ROOT, import_script
from harness.wait import until, until_equal
from roots import run

X86, ARM = ROOT / "build/release/bin", ROOT / "build/arm64/bin"
TARGET = import_script("operator/image/target.py").target_of
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")


def emulated(folder, name, *command):
    """Returns a script that runs an Arm program."""
    script = folder / "arm" / name
    script.parent.mkdir(exist_ok=True)
    script.write_text(f'#!/bin/sh\nexec {shlex.join(command or TARGET(ARM / name).command(ARM / name))} "$@"\n')
    script.chmod(0o755)
    return str(script)


def kcat(bootstrap, *words, lines=None):
    return process.run(["kcat", "-b", bootstrap, "-X", "check.crcs=true", *words], stdin=lines).out.splitlines()


def write(bootstrap, label):
    """Writes with every codec. The lengths cover each branch of a checksum, and bytes above 127 are in keys too."""
    written = []
    for codec in CODECS:
        lines = [f"klíč-{label}-{codec}-{n}:{'ž' * (n * 37 % 1500)}." for n in range(200)]
        kcat(bootstrap, "-P", "-t", "t", "-K:", "-z", codec, "-X", "enable.idempotence=true",
             "-X", "batch.num.messages=7", lines="\n".join(lines))
        written += lines
    return sorted(written)


def read(bootstrap):
    return sorted(kcat(bootstrap, "-C", "-t", "t", "-e", "-K:"))


def read_in_group(bootstrap):
    return sorted(kcat(bootstrap, "-G", "skupina-ř", "-X", "auto.offset.reset=earliest", "-e", "-K:", "t"))


def data_moves_between_architectures(folder):
    """Each node is killed or stopped, and the next one, of the other architecture, continues on its data."""
    arm, everything = emulated(folder, "moldau"), []
    for turn, (binary, stop) in enumerate([(X86 / "moldau", "kill"), (arm, "stop"), (X86 / "moldau", "stop"),
                                           (arm, "kill"), (X86 / "moldau", "stop")]):
        node = Moldau(str(folder), binary, {"num.partitions": "3"}, flags=["--no-gateway"] * (binary == arm))
        node.start()
        if everything:
            equal(read(node.bootstrap), sorted(everything), f"the records that node {turn} found")
        new = write(node.bootstrap, turn)
        equal(read_in_group(node.bootstrap), new, f"what follows the group's offsets on node {turn}")
        everything += new
        getattr(node, stop)()


def mixed_cluster(folder):
    """Brokers and controllers of both architectures replicate, and the Arm broker then serves every record alone."""
    cluster = Cluster(str(folder), X86, brokers=2)
    for member in cluster.brokers[0], *cluster.controllers[:2]:
        member.binary = emulated(folder, os.path.basename(member.binary))
    cluster.start()
    emulated(folder, "moldau")
    # With a higher minimum, the last broker could not advance the high watermarks that it inherits.
    Commands(str(folder / "arm"), cluster.bootstrap).run("topic", "create", "t", "-p", "4", "-r", "2", "-c",
                                                         "min.insync.replicas=1")
    written = write(cluster.bootstrap, "mixed")
    equal(cluster.broker(2).stop().status, 0, "the exit status of the x86-64 broker")
    until_equal("the records", 30, lambda: read(cluster.broker(1).bootstrap), written)


def checksums_use_the_processor(folder):
    """qemu logs the instructions that it translates while the unit tests compare them with the portable code."""
    for cpu in "cortex-a53", "neoverse-n1", "max":
        command = TARGET(ARM / "moldau").command("-d", "in_asm", "-D", folder / cpu, ARM.parent / "test/base_test")
        command[command.index("-cpu") + 1] = cpu
        check(re.search(r"PASSED +\] [1-9]", run(*command, "--gtest_filter=Crc32c*")), f"no test ran on {cpu}")
        check(re.search(r"\b(crc32cx|pmull)\b", (folder / cpu).read_text()), f"no such instruction ran on {cpu}")


def serves(folder, moldau, gateway):
    node, port = Moldau(str(folder), moldau, flags=["--no-gateway"]), free_port()
    node.start()
    process.spawn([gateway, "--set", f"bootstrap.servers={node.bootstrap}", "--set", f"http.listen=127.0.0.1:{port}",
                   "--set", "log.level=error"])
    written = write(node.bootstrap, "packaged")
    equal(read(node.bootstrap), written, "the records")
    url = f"http://127.0.0.1:{port}/v1/topics/t/records?from=earliest"
    response = until("the gateway", 60, lambda: urllib.request.urlopen(url, timeout=30).read(), retry_on=(OSError,))
    check("packaged-none-0" in response.decode(), f"the gateway returned {response[:300]}")


def image_index(folder):
    """skopeo picks each architecture from the index, and the Arm image runs with nothing but its own files."""
    run(sys.executable, ROOT / "operator/image/image.py", "--binaries", X86, ARM, "--out", folder / "both.tar")
    for architecture, binaries in {"amd64": X86, "arm64": ARM}.items():
        skopeo, one = ["skopeo", "--override-arch", architecture], folder / f"{architecture}.tar"
        described = json.loads(run(*skopeo, "inspect", f"oci-archive:{folder}/both.tar"))
        equal(described["Architecture"], architecture, "the image's architecture")
        run(*skopeo, "copy", f"oci-archive:{folder}/both.tar", f"docker-archive:{one}")
        test_inventory.of_image(folder / architecture, one, str(TARGET(binaries / "moldau").database))
        equal(TARGET(folder / architecture / "usr/bin/moldau").architecture, architecture, "the programs")
    root = folder / "arm64"
    qemu = ["qemu-aarch64", "-cpu", "neoverse-n1", "-L", str(root)]
    check("moldau" in run(*qemu, root / "usr/bin/moldau-operator", "--help"), "the operator does not start")
    serves(folder, *(emulated(folder, name, *qemu, f"{root}/usr/bin/{name}") for name in ("moldau", "moldau-gateway")))
    unpack(folder / "both.tar", folder / "docker")
    equal(TARGET(folder / "docker/usr/bin/moldau").architecture, "amd64", "what `docker load` takes on this machine")


def packages(folder):
    """The archive runs with its own loader and libraries, and apt can satisfy the .deb with Debian's packages."""
    run(sys.executable, ROOT / "packaging/package.py", "--binaries", ARM, "--out", folder, within=600)
    (deb,), (archive,) = folder.glob("moldau_*_arm64.deb"), folder.glob("moldau-*-linux-aarch64.tar.gz")
    equal(run("dpkg-deb", "--field", deb, "Architecture"), "arm64\n", "the architecture")
    run("tar", "-xf", archive, "--strip-components=1", "-C", folder)
    needed = run("dpkg-deb", "--field", deb, "Depends").strip().removeprefix("passwd, ")
    check("libc6 (>=" in needed and "libssl3" in needed and "libisal2" in needed, f"the .deb depends on {needed}")
    (folder / "control").write_text("Source: moldau\n")
    run("dpkg-checkbuilddeps", f"--admindir={TARGET(ARM / 'moldau').database}", "-I", "-aarm64", "-d", needed,
        folder / "control")
    home = folder / "lib/moldau"
    serves(folder, *(emulated(folder, name, "qemu-aarch64", "-cpu", "neoverse-n1", f"{home}/loaders/{name}/{name}",
                              "--library-path", f"{home}/libraries", f"{home}/programs/{name}")
                     for name in ("moldau", "moldau-gateway")))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--only")
    with Suite("arm64", parser.parse_args().only) as suite:
        for test in checksums_use_the_processor, data_moves_between_architectures, mixed_cluster, image_index, packages:
            suite.run_in_folder(f"arm64: {test.__name__.replace('_', ' ')}", lambda at, test=test: test(Path(at)))
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
