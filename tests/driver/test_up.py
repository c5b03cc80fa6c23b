"""Tests of what `./dev up` and `./dev demo` install and start. `./dev test driver` runs them with stubs."""

import shutil
import subprocess
from pathlib import Path

from harness.checks import check, equal
from harness.tree import ROOT

LOGS = '#!/bin/sh\necho "${0##*/}" "$@" >>"$HOME/log"\n'


def dev(tree: Path, installed: str, *words: str) -> list[str]:
    """Runs ./dev with these programs on the PATH, and returns what it installed and started apart from the build."""
    shutil.rmtree(tree / "bin", ignore_errors=True)
    scripts = {f"bin/{name}": "#!/bin/sh\n" for name in ["apt-get", "cmake", "flock", *installed.split()]}
    scripts |= {name: LOGS for name in ("packaging/prerequisites.sh", "build/release/bin/moldau", "bin/python3")}
    scripts |= {"bin/uv": LOGS} if "uv" in installed.split() else {".cache/moldau/uv-0.14.1/bin/pip": LOGS}
    for name, text in scripts.items():
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        (tree / name).write_text(text)
        (tree / name).chmod(0o755)
    for name in "bash", "dirname":
        (tree / "bin" / name).symlink_to(shutil.which(name) or name)
    shutil.copy(ROOT / "dev", tree)
    (tree / "log").write_text("")
    subprocess.run([tree / "dev", *words], env={"PATH": str(tree / "bin"), "HOME": str(tree), "MOLDAU_JOBS": "1"},
                   stdin=subprocess.DEVNULL, capture_output=True)
    return [line for line in (tree / "log").read_text().splitlines() if line != "prerequisites.sh @build"]


def test_only_connect_installs_java_and_only_if_it_is_missing(tree: Path) -> None:
    for installed, words, wanted in [("", ["up"], []), ("java mvn", ["up", "--connect"], []),
                                     ("java", ["up", "--connect=a.yaml"], ["maven"]),
                                     ("", ["up", "--secure", "--connect"], ["default-jdk-headless", "maven"])]:
        *packages, started = dev(tree, installed, *words)
        equal(packages, [f"prerequisites.sh {each}" for each in wanted], f"what {words} installs beside '{installed}'")
        check(started.startswith("moldau dev "), started)


def test_the_demo_installs_only_what_is_missing(tree: Path) -> None:
    equal(dev(tree, "java mvn mosquitto uv", "demo", "--port", "9400"),
          [f"uv run {tree}/examples/devices/run.py --binaries {tree}/build/release/bin --port 9400"], "the commands")
    equal(dev(tree, "mosquitto", "demo"),
          [*(f"prerequisites.sh {each}" for each in ("default-jdk-headless", "maven", "python3-venv")),
           f"python3 -m venv {tree}/.cache/moldau/uv-0.14.1",
           "pip install --quiet --disable-pip-version-check uv==0.14.1"], "the commands")
