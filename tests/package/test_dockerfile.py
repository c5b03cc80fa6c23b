#!/usr/bin/env python3
"""Builds Moldau as others do: with the Dockerfile, and from a clone in a root file system that has nothing installed.
Both use this machine's compiler cache, and a base system that mmdebstrap made."""

import argparse
import json
import os
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
import test_inventory
import test_packages
from engine import unpack
from harness.checks import check, equal
from harness.suite import Suite
from harness.tree import ROOT
from roots import bare_root, follows_readme, in_a_folder, own_release, run, with_network

BASE = "localhost/moldau-base:1"


def files_of(root):
    """The names of libraries stay the same when the distribution updates them, and the contents do not."""
    return {str(path.relative_to(root)): (oct(status.st_mode), status.st_uid, status.st_gid, status.st_nlink)
            for path in root.rglob("*") if (status := path.lstat())}


def dockerfile(folder):
    buildah = ["buildah", "--root", folder / "storage", "--runroot", folder / "run", "--storage-driver", "vfs"]
    (folder / "base").mkdir()
    bare_root(own_release(), folder / "base")
    container = run(*buildah, "from", "scratch").strip()
    run(*buildah, "copy", container, folder / "base", "/")
    run(*buildah, "config", "--env", "CCACHE_DIR=/ccache", "--env", "PATH=/usr/sbin:/usr/bin", container)
    run(*buildah, "commit", "--rm", container, BASE)
    ccache = run("ccache", "--get-config", "cache_dir").strip()
    run("env", f"TMPDIR={folder}", *buildah, "build", "--isolation", "chroot", "--pull-never", "--build-arg",
        f"BASE={BASE}", "--volume", f"{ccache}:/ccache", "--format", "docker", "--tag", "localhost/moldau:dev", ROOT,
        within=2400)
    built = folder / "built.tar"
    run(*buildah, "push", "localhost/moldau:dev", f"docker-archive:{built}")

    ours, theirs = unpack(ROOT / "build/image/moldau.tar", folder / "ours"), unpack(built, folder / "theirs")
    ours["Labels"], theirs["Labels"] = ({"title": each["Labels"]["org.opencontainers.image.title"]}
                                        for each in (ours, theirs))
    equal({key: value for key, value in theirs.items() if value and key != "Hostname"}, ours, "the configuration")
    differing = set(files_of(folder / "ours").items()) ^ set(files_of(folder / "theirs").items())
    equal(sorted(differing), [], "the files that differ from those of ./dev image")
    commit = run("git", "-C", ROOT, "-c", f"safe.directory={ROOT}", "rev-parse", "--short=7", "HEAD").strip()
    said = run("chroot", folder / "theirs", "moldau-broker", "--version")
    check(commit in said or not (ROOT / ".git").is_dir(), f"the programs do not name the commit {commit}: {said}")
    test_inventory.of_image(folder / "inventory", built)
    (folder / "composed").mkdir()
    test_packages.composed(folder / "composed", ROOT / "compose.yaml", built)


def from_git(folder):
    """The clone is deleted before the programs run, and they run as a user without a home."""
    bare_root(own_release(), folder)
    run("git", "-c", f"safe.directory={ROOT}", "-c", f"safe.directory={ROOT}/.git", "clone", "--bare", "--no-local",
        ROOT, folder / "srv/moldau.git")
    ccache = run("ccache", "--get-config", "cache_dir").strip()
    with_network(folder, """rm -rf /tmp/clone; apt-get update; apt-get install -y --no-install-recommends git
        git clone file:///srv/moldau.git /tmp/clone; HOME=/root /tmp/clone/dev install --prefix /usr/local
        rm -r /tmp/clone""", mounts={ccache: "root/.cache/ccache"}, timeout=2400)
    follows_readme(folder, "moldau dev &", "nobody")


def devcontainer(_):
    build = json.loads((ROOT / ".devcontainer/devcontainer.json").read_text())["build"]
    check(f" AS {build['target']}\n" in (ROOT / ".devcontainer" / build["dockerfile"]).read_text(), "no such stage")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--only")
    suite = Suite("dockerfile", parser.parse_args().only, bool(os.environ.get("CI")))
    for name, test in {"the Dockerfile gives the image of ./dev image, which runs compose.yaml": dockerfile,
                       "installed from a git URL, it runs the README's commands": from_git,
                       "the devcontainer is a stage of the Dockerfile": devcontainer}.items():
        suite.run(f"dockerfile: {name}", lambda test=test: in_a_folder(test))
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
