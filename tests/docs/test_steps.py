"""Runs the `sh test` blocks of a page against a Moldau of its own, in a temporary home directory.

If the first block starts `moldau dev`, that is the server. Otherwise it is a default single node. The only
changes to what the page says are that the server picks free ports, and that the `export` lines that it prints apply."""

import os
import re
import subprocess
import tempfile

from docs.pages import shows
from harness.checks import check
from harness.process import Process
from harness.sanitizer import sanitizer_variables
from harness.wait import poll

TIMEOUT = 180


class Server(Process):
    """The `moldau dev` command of a page, on ports that it picks itself."""

    name = "moldau dev"
    ready_within = TIMEOUT

    def __init__(self, line, home, environment):
        super().__init__(os.path.join(home, "dev.log"))
        self.line, self.environment = line, environment

    def command(self):
        return [*self.line.split(), "--port", "0", "--http-port", "0"]

    def is_ready(self):
        return "Ctrl-C" in self.log()

    def client_variables(self):
        """Returns the environment variables that lead clients to this server."""
        return {"MOLDAU_BROKERS": re.search(r"listening on (127\.0\.0\.1:\d+)", self.log())[1],
                **dict(re.findall(r"^ +export (\w+)=(\S+)$", self.log(), re.M))}


def run_step(step, home, environment):
    """A step that only reads is repeated until the cluster has reached the state that the page shows."""
    def attempt():
        return subprocess.run(["bash", "-euo", "pipefail", "-c", step.script], cwd=home, env=environment, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=TIMEOUT)

    def is_good(result):
        if step.output is None:
            return result.returncode == 0
        # A page may show a report of failure, whose exit status is 1.
        return result.returncode in (0, 1) and shows(step.output, result.stdout)

    only_reads = re.fullmatch(r"moldau \w+ (health|list|describe).*\n", step.script)
    result = poll(TIMEOUT / 3 if only_reads else 0, attempt, is_good, every=0.2)
    check(is_good(result),
          f"{step.place}: exit status {result.returncode}\n{step.script}printed:\n{result.stdout}{result.stderr}")


def run_steps(page, binaries):
    steps = page.steps()
    command = steps.pop(0).script.strip() if re.fullmatch(r"moldau dev( --.*)?\n", steps[0].script) else "moldau dev"
    with tempfile.TemporaryDirectory(prefix="moldau-docs-") as home:
        environment = {"HOME": home, "PATH": f"{binaries}{os.pathsep}{os.environ['PATH']}", **sanitizer_variables()}
        server = Server(command, home, environment)
        try:
            server.start()
            for step in steps:
                run_step(step, home, environment | server.client_variables())
        finally:
            status = server.stop(TIMEOUT).status
        check(isinstance(status, int), f"moldau dev was {status}")
    return f"{len(steps)} steps"
