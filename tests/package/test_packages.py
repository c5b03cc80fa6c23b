#!/usr/bin/env python3
"""Tests the archive, the .deb and the image, each in a bare root file system that has no network after the install."""

import argparse
import os
import platform
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import deps
from harness.checks import equal
from harness.suite import Suite
from harness.tree import ROOT

HERE = Path(__file__).resolve().parent

MOLDAU = ROOT / "build/release/bin/moldau"
RELEASES = ("bullseye", "trixie")  # These have glibc 2.31 and 2.41.
# Every process in these namespaces is killed when the first one exits.
ALONE = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
FLOWS = """
for try in $(seq 40); do moldau topic create t --if-not-exists >&2 && break; sleep 0.3; done
echo flows | moldau produce t; moldau consume t -e -b localhost:9092
"""
SCHEMA = """
for try in $(seq 40); do moldau ready --http-port 8081 >&2 && break; sleep 0.3; done
echo '"string"' > /tmp/t.avsc; moldau schema register t-value /tmp/t.avsc >&2
"""


def run(*words, within=120):
    done = subprocess.run(
        ["timeout", "-s", "KILL", str(within), *words], stdin=subprocess.DEVNULL, capture_output=True, text=True
    )
    equal(done.returncode, 0, f"{words[0]}\n{done.stdout[-1000:]}{done.stderr[-4000:]}")
    return done.stdout


def bare_root(release, root):
    kept = os.path.join(deps.CACHE, f"root-{release}")
    with deps.once(kept) as fill:
        if fill:
            is_ubuntu = release not in RELEASES and platform.freedesktop_os_release()["ID"] == "ubuntu"
            components = "--components=main" + ",universe" * is_ubuntu
            deps.download("mmdebstrap", "--variant=apt", components, release, f"{kept}/root.tar")
    run("tar", "-xf", f"{kept}/root.tar", "-C", root)
    (root / "etc/hosts").write_text("127.0.0.1 localhost\n")


def inside(root, script, user="root"):
    enter = f"ip link set lo up; mount -t proc proc {root}/proc; mount --bind /dev/null {root}/dev/null;"
    enter += f'env -i HOME=/tmp PATH=/usr/local/bin:/usr/bin:/bin:/usr/sbin chroot --userspec={user} {root} sh -ec "$0"'
    return run(*ALONE, "sh", "-ec", enter, script)


def archive(folder, release):
    bare_root(release, folder)
    run("tar", "-xf", *ROOT.glob("build/package/*.tar.gz"), "--strip-components=1", "-C", folder / "usr/local")
    equal(inside(folder, "moldau dev >&2 &" + FLOWS + SCHEMA, "nobody"), "flows\n", "one node and its gateway")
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
    bare_root(platform.freedesktop_os_release()["VERSION_CODENAME"], folder)
    shutil.copy(*ROOT.glob("build/package/*.deb"), folder / "moldau.deb")
    for name in ("etc/hosts", "etc/resolv.conf"):
        shutil.copy(f"/{name}", folder / name)
    install = (
        "apt-get update; apt-get -o Dpkg::Options::=--force-unsafe-io install -y --no-install-recommends /moldau.deb"
    )
    deps.download("env", "-u", "TMPDIR", "DEBIAN_FRONTEND=noninteractive", "chroot", str(folder), "sh", "-ec", install)
    for services in (["moldau"], ["moldau-controller", "moldau-broker"]):
        started = "".join(as_its_unit_says(folder, name) for name in [*services, "moldau-gateway"])
        equal(inside(folder, started + FLOWS + SCHEMA), "flows\n", services)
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


def composed(folder, file):
    output = run(
        *ALONE, "/usr/bin/python3", HERE / "test_compose.py", ROOT / "build/image/moldau.tar", file, folder, MOLDAU
    )
    equal(output.split(), ["before", "before", "after"], "records, also after all containers were created again")


def converted(folder):
    (folder / "compose.yaml").write_text(run(MOLDAU, "config", "import", HERE / "kafka-compose.yaml"))
    composed(folder, folder / "compose.yaml")


def imports(folder):
    output = run(*ALONE, "/usr/bin/python3", HERE / "test_imports.py", ROOT / "build/image/moldau.tar", folder, MOLDAU)
    equal(len(output.split()), 4, "the cases that passed")


def in_a_folder(test, *more):
    if os.geteuid() != 0:
        raise deps.Missing("root file systems and namespaces need root")
    with tempfile.TemporaryDirectory(prefix="moldau-package-") as folder:
        return test(Path(folder), *more)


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
        "compose: converted from Kafka's": [converted],
        "compose: secured clusters converted from Kafka's": [imports],
    }
    suite.run_all([(f"package: {name}", lambda test=test: in_a_folder(*test)) for name, test in tests.items()], 2)
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
