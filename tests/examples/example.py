"""Starts an example with the command that examples/README.md gives for it, and reads what it prints."""

import contextlib
import os
import re
import shlex
import shutil
import signal
from collections.abc import Callable
from pathlib import Path

from harness import deps
from harness.checks import check
from harness.process import spawn
from harness.tree import ROOT
from harness.wait import until

EXAMPLES = ROOT / "examples"
UV = "uv==0.14.1"
SYSTEM_CAS = "/etc/ssl/certs/java/cacerts"  # A downloaded JDK lacks the CA of a local mirror of Maven Central.
TIMEOUT = 900  # Seconds. The first run of a command compiles its dependencies.


def commands() -> dict[str, str]:
    """Returns the command of each example in the README's table, by the example's name."""
    return dict(re.findall(r"^\| \[(.+?)\]\(.+?\) \| `(.+)` \|$", (EXAMPLES / "README.md").read_text(), re.M))


def folder_of(tool: str, install: bool) -> str:
    """Returns the folder that holds a program. Raises deps.Missing if it cannot be installed."""
    if tool == "uv":
        return os.path.join(deps.venv(UV.replace("==", "-"), UV), "bin")
    if tool == "mvn":
        deps.require_java()
    return os.path.dirname(shutil.which(deps.go_tool(install) if tool == "go" else tool) or "")


def uv_environment() -> dict[str, str]:
    return {"UV_CACHE_DIR": os.path.join(deps.CACHE, "uv"), "UV_PYTHON": deps.runtime("python3"),
            "UV_PYTHON_DOWNLOADS": "never"}


def download_dependencies(words: list[str], folder: Path, environment: dict[str, str]) -> None:
    """Downloads with retries, once for each version of the dependencies. The example then finds them in the cache."""
    if words[0] == "uv":
        manifest, command = words[2], ["uv", "sync", "--script", words[2]]
    elif words[0] == "go":
        manifest, command = f"{words[2]}/go.sum", [*words[:3], "mod", "download"]
    else:
        manifest, command = f"{words[3]}/pom.xml", [*words, "-Dexec.skip"]
    with deps.once(os.path.join(deps.CACHE, "example-" + deps.digest(folder / manifest))) as fill:
        if fill:
            deps.download(*command, cwd=folder, env=environment)


class Example:
    """A running example. It works in a copy of examples/ under `folder`, so that it writes nothing into the tree."""

    def __init__(self, name: str, folder: Path, bootstrap: str, install: bool) -> None:
        self.command = commands()[name]
        words = shlex.split(self.command)
        environment = {
            **os.environ,
            "MOLDAU_BROKERS": bootstrap,
            "PATH": folder_of(words[0], install) + os.pathsep + os.environ["PATH"],
            "MAVEN_OPTS": f"{os.environ.get('MAVEN_OPTS', '')} -XX:TieredStopAtLevel=1 -Djava.io.tmpdir={folder}",
            "CGO_ENABLED": "0",  # As in tests/client, whose compiled packages are then reused.
            "GOGC": "400",  # The Go compiler then spends less time collecting garbage.
            "GOTOOLCHAIN": "local",
        }
        if words[0] == "uv":
            environment |= uv_environment()
        elif words[0] == "mvn":
            environment["JAVA_HOME"] = str(Path(deps.runtime("javac")).resolve().parents[1])
            if environment["JAVA_HOME"].startswith(os.path.realpath(deps.CACHE)) and os.path.exists(SYSTEM_CAS):
                environment["MAVEN_OPTS"] += f" -Djavax.net.ssl.trustStore={SYSTEM_CAS}"
        if not (folder / "examples").exists():
            shutil.copytree(EXAMPLES, folder / "examples", ignore=shutil.ignore_patterns("target"))
        download_dependencies(words, folder, environment)
        self.out, self.err = (folder / f"{name}.{stream}" for stream in ("out", "err"))
        with open(self.out, "w") as out, open(self.err, "w") as err:
            self.process = spawn(words, cwd=folder, env=environment, stdout=out, stderr=err)

    def lines(self) -> list[str]:
        """Returns the complete lines of standard output."""
        return self.out.read_text(errors="replace").split("\n")[:-1]

    def errors(self) -> str:
        return self.err.read_text(errors="replace")

    def report(self, problem: str) -> str:
        return "\n".join([f"{self.command}: {problem}", *self.lines()[-25:], *self.errors().splitlines()[-25:]])

    def until(self, what: str, condition: Callable[[], bool]) -> None:
        """Waits for the condition, and fails if the example exits first."""
        def is_reached() -> bool:
            if condition():
                return True
            check(self.process.poll() is None, self.report(f"it exited with {self.process.returncode} before {what}"))
            return False

        until(what, TIMEOUT, is_reached, every=0.5, explain=lambda: self.report("it timed out"))

    def finish(self) -> list[str]:
        """Waits until the example exits with status 0, and returns its output."""
        status = self.process.wait(TIMEOUT)
        check(status == 0, self.report(f"it exited with status {status}"))
        return self.lines()

    def stop(self, how: signal.Signals = signal.SIGINT) -> None:
        """Signals the whole process group, as Ctrl-C in a terminal does."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, how)
        self.process.wait(TIMEOUT)
