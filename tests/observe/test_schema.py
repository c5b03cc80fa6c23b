"""Validates the dashboards against Grafana's schemas with schema/main.go. No test renders them in Grafana."""

import glob
import json
import os
import subprocess
import tempfile

from harness import deps
from harness.checks import check, equal
from observe import screen

SOURCE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "schema")
# The checker must notice each of these replacements in cluster.json.
MISTAKES = (('"graphTooltip"', '"graphToolTip"'), ('"colorMode"', '"colourMode"'), ('"thresholds"', '"threshold"'),
            ('"legendFormat"', '"legend"'), ('"lineWidth": 1', '"lineWidth": "1"'), ('"w": 16', '"w": 25'))


def dashboards_fit_the_schema():
    program = deps.go_program("grafana-schema", SOURCE, bool(os.environ.get("CI")))
    paths = sorted(glob.glob(screen.DASHBOARDS + "/*.json"))
    result = subprocess.run([program, *paths], capture_output=True, text=True, timeout=60)
    check(result.returncode == 0, result.stdout + result.stderr)
    text = json.dumps(screen.dashboard("cluster"))
    for right, wrong in MISTAKES:
        with tempfile.NamedTemporaryFile("w") as file:
            file.write(text.replace(right, wrong))
            file.flush()
            equal(subprocess.run([program, file.name], capture_output=True, timeout=60).returncode, 1, wrong)
    return f"{len(paths)} dashboards"
