#!/usr/bin/env python3
"""Tests the archive, the .deb and the image, each in a bare root file system that has no network after the install."""

import argparse
import os
import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
import test_inventory
import test_workflows
from harness.checks import equal
from harness.suite import Suite
from harness.tree import ROOT
from roots import ALONE, RELEASES, bare_root, follows_readme, in_a_folder, inside, own_release, run, with_network

HERE = Path(__file__).resolve().parent

MOLDAU = ROOT / "build/release/bin/moldau"
FLOWS = """
for try in $(seq 40); do moldau topic create t --if-not-exists >&2 && break; sleep 0.3; done
echo flows | moldau produce t; moldau consume t -e -b localhost:9092
"""
SCHEMA = """
for try in $(seq 40); do moldau ready --http-port 8081 >&2 && break; sleep 0.3; done
echo '"string"' > /tmp/t.avsc; moldau schema register t-value /tmp/t.avsc >&2
"""


def archive(folder, release):
    bare_root(release, folder)
    run("tar", "-xf", *ROOT.glob("build/package/*.tar.gz"), "--strip-components=1", "-C", folder / "usr/local")
    equal(inside(folder, "moldau dev >&2 &" + FLOWS + SCHEMA, "nobody"), "flows\n", "one node and its gateway")
    follows_readme(folder, "moldau dev &", "nobody")
    cluster = "moldau dev --brokers 1 --controllers 1 >&2 &" + FLOWS
    cluster += "moldau dev kill broker 1 >&2; moldau dev restart broker 1 >&2; moldau consume t -e"
    equal(inside(folder, cluster, "nobody"), "flows\nflows\n", "programs that find each other")
    secured = """moldau dev --secure --data-dir /tmp/secured >&2 &
        export MOLDAU_PROFILE=/tmp/secured/clients/java.properties"""
    equal(inside(folder, secured + FLOWS, "nobody"), "flows\n", "with TLS")


def as_its_unit_says(root, name):
    unit = dict(
        line.split("=", 1)
        for line in (root / f"lib/systemd/system/{name}.service").read_text().splitlines()
        if "=" in line
    )
    return f"""install -d -o {unit["User"]} /var/lib/{unit["StateDirectory"]}
        chroot --userspec={unit["User"]} / {unit["ExecStart"]} >&2 &\n"""


def deb(folder):
    bare_root(own_release(), folder)
    shutil.copy(*ROOT.glob("build/package/*.deb"), folder / "moldau.deb")
    install = (
        "apt-get update; apt-get -o Dpkg::Options::=--force-unsafe-io install -y --no-install-recommends /moldau.deb"
    )
    with_network(folder, install)
    for services in (["moldau"], ["moldau-controller", "moldau-broker"]):
        started = "".join(as_its_unit_says(folder, name) for name in [*services, "moldau-gateway"])
        equal(inside(folder, started + FLOWS + SCHEMA), "flows\n", services)
        follows_readme(folder, started)
    inside(
        folder, "zgrep -q 'moldau topic copy' /usr/share/man/man1/moldau.1.gz; test -s /usr/share/doc/moldau/copyright"
    )
    inside(folder, "bash -ec '. /usr/share/bash-completion/completions/moldau; complete -p moldau'")
    inside(folder, "dpkg --purge moldau; test ! -e /usr/bin/moldau; test -d /var/lib/moldau/logs/t-0")


def installed(folder):
    """It is installed twice, moved, and called through a link, where the tree cannot be seen."""
    for _ in range(2):
        run(sys.executable, ROOT / "packaging/package.py", "--prefix", folder / "first")
    (folder / "first").rename(folder / "my tools")
    (folder / "moldau").symlink_to("my tools/bin/moldau")
    script = f"ip link set lo up; mount -t tmpfs none {ROOT}; cd {folder}; PATH={folder}:$PATH;"
    script += "moldau dev --data-dir d >&2 &"
    equal(run(*ALONE, "sh", "-ec", script + FLOWS), "flows\n", "records")


def full_disk(folder):
    install = f"{sys.executable} {ROOT}/packaging/package.py --prefix {folder}"
    script = f"""mount -t tmpfs -o size=90m none {folder}; {install} >&2; ! cat /dev/zero > {folder}/filler
        ! {install} 2>&1; {folder}/bin/moldau version >&2"""
    wanted = f"package: cannot write {folder}/lib/moldau/programs/moldau: No space left on device\n"
    equal(run(*ALONE, "sh", "-ec", script), wanted, "the error")


def composed(folder, file, image=ROOT / "build/image/moldau.tar"):
    output = run(*ALONE, "/usr/bin/python3", HERE / "test_compose.py", image, file, folder, MOLDAU)
    equal(output.split(), ["before", "before", "after"], "records, also after all containers were created again")


def converted(folder):
    (folder / "compose.yaml").write_text(run(MOLDAU, "config", "import", HERE / "kafka-compose.yaml"))
    composed(folder, folder / "compose.yaml")


def imports(folder):
    output = run(*ALONE, "/usr/bin/python3", HERE / "test_imports.py", ROOT / "build/image/moldau.tar", folder, MOLDAU)
    equal(len(output.split()), 4, "the cases that passed")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--only")
    suite = Suite("package", parser.parse_args().only, bool(os.environ.get("CI")))
    tests = {
        "the .deb and its services": [deb],
        **{f"the archive on {release}": [archive, release] for release in RELEASES},
        "what is installed needs no tree": [installed],
        "an install on a full disk leaves the old one": [full_disk],
        **{f"compose: {each.name}": [composed, each] for each in sorted(ROOT.glob("manifests/compose/*"))},
        "compose: compose.yaml": [composed, ROOT / "compose.yaml"],
        "compose: converted from Kafka's": [converted],
        "compose: secured clusters converted from Kafka's": [imports],
        "the image has records, notices, an SBOM and hardened programs": [test_inventory.of_image],
        "the archive has notices, an SBOM and hardened programs": [test_inventory.of_archive],
        "the workflows pass actionlint": [test_workflows.pass_actionlint],
        "the workflows only call our scripts": [test_workflows.only_call_our_scripts],
    }
    suite.run_all([(f"package: {name}", lambda test=test: in_a_folder(*test)) for name, test in tests.items()], 2)
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
