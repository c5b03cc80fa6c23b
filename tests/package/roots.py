"""Bare root file systems of Debian, and commands that run in them without a network."""

import os
import platform
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from docs.pages import Page
from harness import deps
from harness.checks import check, equal

RELEASES = ("bullseye", "trixie")  # These have glibc 2.31 and 2.41.
# Every process in these namespaces is killed when the first one exits.
ALONE = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
ENVIRONMENT = "env -i HOME=/tmp PATH=/usr/local/bin:/usr/bin:/bin:/usr/sbin"


def run(*words: str | Path, within: int = 120) -> str:
    done = subprocess.run(
        ["timeout", "-s", "KILL", str(within), *words], stdin=subprocess.DEVNULL, capture_output=True, text=True
    )
    equal(done.returncode, 0, f"{words[0]}\n{done.stdout[-1000:]}{done.stderr[-4000:]}")
    return done.stdout


def in_a_folder(test: Callable[..., object], *more: Any) -> object:
    if os.geteuid() != 0:
        raise deps.Missing("root file systems and namespaces need root")
    with tempfile.TemporaryDirectory(prefix="moldau-package-") as folder:
        return test(Path(folder), *more)


def own_release() -> str:
    return platform.freedesktop_os_release()["VERSION_CODENAME"]


def bare_root(release: str, root: Path) -> None:
    kept = os.path.join(deps.CACHE, f"root-{release}")
    with deps.once(kept) as fill:
        if fill:
            is_ubuntu = release not in RELEASES and platform.freedesktop_os_release()["ID"] == "ubuntu"
            components = "--components=main" + ",universe" * is_ubuntu
            deps.download("mmdebstrap", "--variant=apt", components, release, f"{kept}/root.tar")
    run("tar", "-xf", f"{kept}/root.tar", "-C", root)
    (root / "etc/hosts").write_text("127.0.0.1 localhost\n")


def with_network(root: Path, script: str, mounts: dict[str, str] | None = None, timeout: int = 900) -> None:
    """Runs a script that downloads packages. `mounts` maps this machine's folders to their places in the root."""
    for name in ("etc/hosts", "etc/resolv.conf"):
        shutil.copy(f"/{name}", root / name)
    enter = "".join(f"mkdir -p {root}/{place}; mount --bind {shlex.quote(folder)} {root}/{place};"
                    for folder, place in (mounts or {}).items())
    enter += f'mount -t proc proc {root}/proc; exec chroot {root} sh -ec "$0"'
    # These variables name paths outside the root.
    deps.download("env", "-u", "TMPDIR", "-u", "CCACHE_PREFIX", "DEBIAN_FRONTEND=noninteractive", "unshare", "--mount",
                  "sh", "-ec", enter, script, timeout=timeout)


def entering(root: Path, user: str) -> tuple[str, str]:
    """Returns the commands that prepare the root, and the words that run a command in it."""
    return (f"ip link set lo up; mount -t proc proc {root}/proc; mount --bind /dev/null {root}/dev/null;",
            f"{ENVIRONMENT} chroot --userspec={user} {root}")


def inside(root: Path, script: str, user: str = "root") -> str:
    prepare, enter = entering(root, user)
    return run(*ALONE, "sh", "-ec", f'{prepare} {enter} sh -ec "$0"', script)


def follows_readme(root: Path, start: str, user: str = "root") -> None:
    """Starts a node and its gateway with the script `start`, and runs the README's first commands as they are written.
    curl is this machine's, because installing it would add libraries to the root."""
    prepare, enter = entering(root, user)
    blocks = [each.text for each in Page("README.md").blocks if each.text.startswith(("echo ", "curl "))]
    equal(len(blocks), 2, "the README's blocks with moldau and with curl")
    script = f"""{prepare} moldau() {{ {enter} moldau "$@"; }}; curl() {{ command curl -fsS --noproxy '*' "$@"; }}
        {enter} sh -ec {shlex.quote(start)} >&2
        for try in $(seq 100); do moldau ready --http-port 8081 >&2 && break; sleep 0.3; done\n"""
    output = run(*ALONE, "sh", "-ec", script + "".join(blocks) + "curl http://127.0.0.1:8081/console")
    check(output.startswith("first record\n"), f"moldau consume printed: {output[:200]}")
    check(output.count("first record") == 2 and "second record" in output, f"the gateway returned: {output[:1000]}")
    check("<title>" in output, "the gateway does not serve the console")
