#!/usr/bin/env python3
"""Builds the container image of Moldau from built programs, without a container engine.

usage: image.py --binaries DIRECTORY... --out FILE.tar [--name localhost/moldau:dev] [--root FOLDER]

Two layers: the system below (libraries, certificates, the user), our programs above. Each DIRECTORY gives the image of
one architecture. An image larger than 60 MB unpacked is refused. --root writes the files instead, for the Dockerfile."""

import argparse
import os
import re
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import inventory  # noqa: E402
import oci  # noqa: E402
import programs  # noqa: E402
from target import target_of  # noqa: E402

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
PROGRAMS = ["moldau", "moldau-broker", "moldau-controller", "moldau-operator", "moldau-ask", "moldau-gateway"]
# These are names of the one file moldau-services, which earlier releases lack. The links are hard, because
# `moldau dev` recognizes its nodes by /proc/PID/exe.
SERVICES = ["moldau", "moldau-ask", "moldau-broker", "moldau-controller", "moldau-operator"]
# Init containers of Kafka Connect run this static program. Earlier releases lack it.
COPY_PLUGIN = "moldau-copy-plugin"
BYTES_MAX = 60 * 1000 * 1000
USER = 10001
SBOM = "usr/share/doc/moldau/sbom.cdx.json"


def revision():
    """The commit that the tree stands at; -dirty when it holds more than that."""
    def git(*arguments):
        return subprocess.run(["git", "-C", ROOT, "-c", f"safe.directory={ROOT}", *arguments], capture_output=True,
                              text=True).stdout.strip()
    return (git("rev-parse", "HEAD") or "unknown") + ("-dirty" if git("status", "--porcelain", "-uno") else "")


def release() -> str:
    """The version that CMakeLists.txt gives the programs."""
    with open(os.path.join(ROOT, "CMakeLists.txt")) as file:
        return file.read().split("project(moldau VERSION ", 1)[1].split()[0]


def licenses():
    """As SPDX names them: what the tree's LICENSE says of itself; a tree without one grants none."""
    try:
        with open(os.path.join(ROOT, "LICENSE")) as file:
            return "Apache-2.0" if "Apache License" in file.read(2000) else "LicenseRef-Moldau"
    except FileNotFoundError:
        return "NONE"


def labels(tag):
    return {
        "org.opencontainers.image.title": "Moldau",
        "org.opencontainers.image.description": "A Kafka-compatible broker, its controller, gateway, operator and command line",
        "org.opencontainers.image.version": release() if tag == "dev" else tag,
        "org.opencontainers.image.revision": revision(),
        "org.opencontainers.image.source": "https://moldau.dev",
        "org.opencontainers.image.licenses": licenses(),
    }


def add_inventory(tree: oci.Tree, paths: list[str]) -> None:
    """Adds the notices, the SBOM, and the package records where scanners look for them in an image without dpkg."""
    target = target_of(paths[0])
    packages = [*inventory.packages_of(target, programs.libraries(paths).values()), *inventory.compiled_in(target),
                *inventory.packages_of(target_of("/bin/sh"), ["/usr/sbin/update-ca-certificates"])]
    for package in packages:
        tree.text(f"var/lib/dpkg/status.d/{package.name}", package.status)
        tree.text(f"usr/share/doc/{package.name}/copyright", package.copyright)
    for name, text in inventory.licence_texts(packages).items():
        tree.text(f"usr/share/common-licenses/{name}", text)
    tree.file("usr/lib/os-release", "/etc/os-release")
    tree.link("etc/os-release", "../usr/lib/os-release")
    tree.text("usr/share/doc/moldau/copyright", inventory.own_copyright())
    tree.text(SBOM, inventory.sbom(release(), packages))


def layers(binaries):
    paths = [path for path in (os.path.join(binaries, each) for each in PROGRAMS) if os.path.exists(path)]
    if not paths:
        sys.exit(f"image: no program in {binaries}")
    system, ours = oci.Tree(), oci.Tree()
    programs.add_system(system, paths)
    add_inventory(system, paths)
    system.folder("var/lib/moldau", 0o755, USER)
    system.folder("etc/moldau")
    with tempfile.TemporaryDirectory() as folder:
        services = os.path.join(binaries, "moldau-services")
        linked = SERVICES if os.path.exists(services) else []
        for path in paths:
            program = os.path.basename(path)
            if program in linked[1:]:
                ours.hard_link("usr/bin/" + program, "usr/bin/" + linked[0])
            else:
                ours.file("usr/bin/" + program, programs.stripped(services if program in linked else path, folder))
        if os.path.exists(copier := os.path.join(binaries, COPY_PLUGIN)):
            ours.file("usr/libexec/" + COPY_PLUGIN, programs.stripped(copier, folder))
    return target_of(paths[0]).architecture, [system, ours]


def build(binaries, out, name, *more_binaries):
    """The Dockerfile repeats this configuration, and tests/package/test_dockerfile.py compares the two."""
    return oci.write_images(out, name, dict(map(layers, [binaries, *more_binaries])), {
        "User": f"{USER}:{USER}", "WorkingDir": "/", "Cmd": ["moldau"], "Labels": labels(name.rsplit(":", 1)[1]),
        "Env": ["PATH=/usr/bin", "SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt"],
        "ExposedPorts": {"8081/tcp": {}, "9092/tcp": {}, "9094/tcp": {}, "9644/tcp": {}}, "StopSignal": "SIGTERM"})


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--binaries", nargs="+", default=[os.path.join(ROOT, "build/release/bin")])
    parser.add_argument("--root")
    parser.add_argument("--out", default=os.path.join(ROOT, "build/image/moldau.tar"))
    parser.add_argument("--name", default="localhost/moldau:dev")
    arguments = parser.parse_args()
    if not re.fullmatch(r"[a-z0-9._:/-]+:[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}", arguments.name):
        sys.exit(f"image: {arguments.name} is not of the form NAME:TAG")
    first, *more = arguments.binaries
    if arguments.root:
        os.makedirs(arguments.root)
        for tree in layers(first)[1]:
            subprocess.run(["tar", "-xp", "--numeric-owner", "-C", arguments.root], input=tree.tar(), check=True)
        return
    os.makedirs(os.path.dirname(os.path.abspath(arguments.out)), exist_ok=True)
    identity, unpacked = build(first, arguments.out, arguments.name, *more)
    print(f"{arguments.name} {identity}\n{arguments.out}: {os.path.getsize(arguments.out) / 1e6:.1f} MB, "
          f"{unpacked / 1e6:.1f} MB unpacked")
    if unpacked > BYTES_MAX:
        os.remove(arguments.out)
        sys.exit(f"image: the image is larger than {BYTES_MAX // 1000000} MB")


if __name__ == "__main__":
    try:
        main()
    except (OSError, RuntimeError) as error:
        sys.exit(f"image: {error}")
