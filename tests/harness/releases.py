"""The programs of earlier releases, for tests that run them beside those of this tree."""

import os
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.append(os.path.join(ROOT, "tests/client"))
from harness import deps  # noqa: E402

LAST = "50d14e5"  # its commit
STORED = os.path.join(ROOT, "../shared/released")
PROGRAMS = ["moldau", "moldau-ask", "moldau-broker", "moldau-controller"]


def unpack(archive: str, folder: str) -> None:
    os.makedirs(folder, exist_ok=True)
    deps.call("tar", "--zstd", "-xf", archive, "-C", folder)


def build(commit: str, folder: str) -> None:
    """From git: as long as building a release takes."""
    source = folder + ".source"
    os.makedirs(source, exist_ok=True)
    archive = subprocess.Popen(["git", "-C", ROOT, "archive", commit], stdout=subprocess.PIPE)
    subprocess.run(["tar", "-x", "-C", source], stdin=archive.stdout, check=True)
    if archive.wait():
        raise deps.Missing(f"git knows no commit {commit} here")
    subprocess.run(["cmake", "--preset", "release"], cwd=source, check=True, stdout=subprocess.DEVNULL)
    subprocess.run(["cmake", "--build", "build/release", "--target", *PROGRAMS], cwd=source, check=True,
                   stdout=subprocess.DEVNULL)
    os.rename(os.path.join(source, "build/release/bin"), folder)


def programs_of(commit: str) -> str:
    """The folder that has them; made where there is none yet. In CI there is no time to build them: deps.Missing."""
    folder = os.path.join(deps.CACHE, "releases", commit)
    if all(os.path.exists(os.path.join(folder, name)) for name in PROGRAMS):
        return folder
    archive = os.path.join(STORED, commit + ".tar.zst")
    if os.path.exists(archive):
        unpack(archive, folder)
    elif os.environ.get("CI"):
        raise deps.Missing(f"the programs of {commit} are not here, and take too long to build")
    else:
        build(commit, folder)
    return folder
