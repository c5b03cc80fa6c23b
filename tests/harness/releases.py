"""Provides the programs of earlier releases, for tests that run them next to those of this tree."""

import fcntl
import os
import shutil
import subprocess
from collections.abc import Iterable, Iterator
from pathlib import Path

from harness import deps
from harness.suite import Suite
from harness.tree import ROOT

RELEASED = ["50d14e5", "f734dc8", "7cd35a5"]  # The oldest commit comes first.
LAST = RELEASED[-1]
STORED = os.path.join(ROOT, "../shared/released")
PROGRAMS = ["moldau", "moldau-ask", "moldau-broker", "moldau-controller"]
WITH_GATEWAY = RELEASED[2:]  # These also have queues, links and tiered storage.


def programs_in(commit: str) -> list[str]:
    return [*PROGRAMS, "moldau-operator", *(["moldau-gateway"] if commit in WITH_GATEWAY else [])]


def unpack(archive: str, folder: str) -> None:
    os.makedirs(folder, exist_ok=True)
    deps.call("tar", "--zstd", "-xf", archive, "-C", folder)


def build(commit: str, folder: str) -> None:
    """Builds a release from git, which takes as long as any full build."""
    source = folder + ".source"
    os.makedirs(source, exist_ok=True)
    archive = subprocess.Popen(["git", "-C", ROOT, "archive", commit], stdout=subprocess.PIPE)
    subprocess.run(["tar", "-x", "-C", source], stdin=archive.stdout, check=True)
    if archive.wait():
        raise deps.Missing(f"git knows no commit {commit} here")
    subprocess.run(["cmake", "--preset", "release"], cwd=source, check=True, stdout=subprocess.DEVNULL)
    subprocess.run(["cmake", "--build", "build/release", "--target", *programs_in(commit)], cwd=source,
                   check=True, stdout=subprocess.DEVNULL)
    shutil.rmtree(folder, ignore_errors=True)
    os.rename(os.path.join(source, "build/release/bin"), folder)


def programs_of(commit: str, may_build_in_ci: bool = False) -> str:
    """Returns the folder with a release's programs, which it unpacks or builds first if needed.

    CI has no time for a build, so there it raises deps.Missing instead."""
    folder = os.path.join(deps.CACHE, "releases", commit)
    archive = os.path.join(STORED, commit + ".tar.zst")
    os.makedirs(os.path.dirname(folder), exist_ok=True)
    # Tests run in parallel, and none may start a program that another is still unpacking.
    with open(folder + ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if all(os.path.exists(os.path.join(folder, name)) for name in programs_in(commit)):
            return folder
        if os.path.exists(archive):
            unpack(archive, folder)
        elif os.environ.get("CI") and not may_build_in_ci:
            raise deps.Missing(f"the programs of {commit} are not here; `./dev earlier` builds them")
        else:
            build(commit, folder)
    return folder


def at_hand(suite: Suite, name: str, commits: Iterable[str], may_build: bool) -> Iterator[tuple[str, Path]]:
    """Yields a test's name and the programs for each release. `name` has {} in place of the commit.

    If the programs would have to be built, the test is reported as skipped, unless `may_build` is set."""
    for commit in commits:
        if not suite.wants(title := name.format(commit)):
            continue
        places = os.path.join(STORED, commit + ".tar.zst"), os.path.join(deps.CACHE, "releases", commit)
        if (may_build and not os.environ.get("CI")) or any(map(os.path.exists, places)):
            yield title, Path(programs_of(commit))
        else:
            suite.report(title, "skip", f"the programs of {commit} are not here; --long builds them", 0)


if __name__ == "__main__":
    for each in RELEASED:
        print(f"The programs of {each} are in {programs_of(each, may_build_in_ci=True)}.", flush=True)
