"""Tests the script that `./dev demo` runs, from the devices to the browser and to SQL."""

import json
import os
import re
import shlex
import shutil
import signal
import socket
import tempfile
from pathlib import Path

from examples import mosquitto
from examples.example import EXAMPLES as FOLDER, TIMEOUT, folder_of, uv_environment
from harness import deps
from harness.checks import check, equal
from harness.ports import free_port
from harness.process import Process, kill_all, run
from harness.suite import Suite
from harness.tree import ROOT
from harness.wait import until

EXAMPLES = ("Devices",)
THERMOSTATS = ("attic", "garage", "kitchen", "office")


class Demo(Process):
    name = "the demo"
    ready_within = TIMEOUT

    def __init__(self, folder: Path, binaries: Path, install: bool) -> None:
        super().__init__(str(folder / "demo.log"))
        self.data, self.binaries, self.port = folder / "demo data", binaries, free_port(5)
        self.uv = os.path.join(folder_of("uv", install), "uv")
        self.environment |= uv_environment()

    def command(self) -> list[str]:
        return [self.uv, "run", str(FOLDER / "devices/run.py"), "--binaries", str(self.binaries),
                "--data-dir", str(self.data), "--port", str(self.port)]

    def is_ready(self) -> bool:
        return "Run a query of your own" in self.log()

    def await_output(self, pattern: str) -> None:
        until(f"the demo prints {pattern}", 180, lambda: re.search(pattern, self.log()), every=0.5, explain=self.log)

    def query(self, sql: str) -> list[str]:
        """Uses the command that the demo prints."""
        words = shlex.split(self.log().split("of your own with:\n")[1].splitlines()[0])
        return run([*words[:-1], "--csv", sql], env=self.environment).out.splitlines()[1:]

    def press_ctrl_c(self) -> None:
        os.killpg(self.process.pid, signal.SIGINT)
        equal(self.process.wait(120), 0, f"the status after Ctrl-C\n{self.log()}")
        equal(mosquitto.processes_of(self.process), {}, "the processes after Ctrl-C")
        check("Traceback" not in self.log(), self.log())


def names_a_used_port(demo: Demo) -> None:
    with socket.create_server(("127.0.0.1", demo.port + 3)):
        result = run(demo.command(), ok=False, env=demo.environment)
    check(result.status == 1 and f"Port {demo.port + 3} is in use" in result.err, result.text())


def listens_only_on_loopback(demo: Demo) -> None:
    pids = mosquitto.processes_of(demo.process)
    addresses = [line.split()[3] for line in run(["ss", "-Hltnp"]).out.splitlines()
                 if any(f"pid={pid}," in line for pid in pids)]
    check(len(addresses) >= 5, f"too few ports were found: {addresses}")
    equal([each for each in addresses if not re.match(r"(\[::ffff:)?127\.0\.0\.1\b", each)], [], "the other addresses")


def sql_matches_the_readings(demo: Demo) -> None:
    """The test's own device has known readings after a bad one. A thermostat's rows must be its first records."""
    readings = ({"device": "cellar", "sequence": number, "celsius": 10.0 + number} for number in range(6))
    bad = '{"device": "cellar", "celsius": "hot"}'
    mosquitto.publish(demo.port + 3, "devices/cellar/readings", [bad, *map(json.dumps, readings)])
    demo.await_output(r"cellar\W+6\W+12\.5 ")
    rows = demo.query("SELECT device, sequence, celsius, heating FROM home.readings ORDER BY sequence")
    lines = run([demo.binaries / "moldau", "consume", "readings", "-e", "-b", f"127.0.0.1:{demo.port + 4}"]).out
    for device in THERMOSTATS:
        found = [row for row in rows if row.startswith(device)]
        records = [json.loads(line) for line in lines.splitlines() if device in line]
        wanted = [f"{device},{number},{each['celsius']},{json.dumps(each['heating'])}"
                  for number, each in enumerate(records)]
        check(len(found) > 5, f"{device} has too few rows: {found}")
        equal(found, wanted[:len(found)], f"the rows of {device}")


def from_devices_to_sql(binaries: Path, install: bool, picture: Path) -> None:
    deps.require_java()
    mosquitto.require(install, "iproute2", *([] if shutil.which("chromium") else ["chromium"]))
    node, packages = deps.npm_packages("console", str(ROOT / "tests/console"))
    picture.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="moldau devices ", ignore_cleanup_errors=True) as folder:
        try:
            demo = Demo(Path(folder), binaries, install)
            names_a_used_port(demo)
            demo.start()
            listens_only_on_loopback(demo)
            run([node, Path(__file__).with_name("devices_page.mjs"), shutil.which("chromium"), packages,
                 f"http://127.0.0.1:{demo.port}", picture], timeout=300)
            demo.await_output("The device kitchen has turned its heating on")
            sql_matches_the_readings(demo)
            demo.press_ctrl_c()

            demo.start()
            mosquitto.publish(demo.port + 3, "devices/cellar/readings", ['{"device": "cellar", "celsius": 19.5}'])
            demo.await_output(r"cellar\W+7\W+13\.5 ")
            demo.press_ctrl_c()
        finally:
            kill_all()


def run_all(suite: Suite, binaries: Path, install: bool) -> None:
    suite.run("examples: the demo's devices reach a browser and SQL",
              lambda: from_devices_to_sql(binaries, install, suite.logs / "devices.png"))
