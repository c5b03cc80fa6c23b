"""The workflows for GitHub, which cannot be run here."""

import json
import os

from harness import deps
from harness.checks import check, equal
from harness.tree import ROOT, import_script
from roots import run

ACTIONLINT = "actionlint=1.7.12"
FILES = sorted(ROOT.glob(".github/workflows/*"))


def parsed(file):
    script = "import json, sys, yaml; print(json.dumps(yaml.safe_load(open(sys.argv[1]))))"
    return json.loads(run("/usr/bin/python3", "-c", script, file))


def pass_actionlint(_):
    folder = os.path.join(deps.CACHE, ACTIONLINT.replace("=", "-"))
    with deps.once(folder) as fill:
        if fill:
            deps.conda_programs(folder, ["actionlint"], ACTIONLINT)
    run(f"{folder}/actionlint", *FILES)


def only_call_our_scripts(_):
    """What they do can then be tested without GitHub."""
    jobs = {name: job for file in FILES for name, job in parsed(file)["jobs"].items()}
    commands = [step["run"] for job in jobs.values() for step in job.get("steps", []) if "run" in step]
    equal(len(commands), 5, "the number of commands")
    for command in commands:
        check(command.split()[0] in ("./dev", ".ci/run") and not set(command) & set("\n;|&`({"), command)
    equal(jobs["long"]["strategy"]["matrix"]["part"], list(import_script("tests/driver/budgets.py").PARTS), "the parts")
    equal(jobs["publish"]["needs"], "ci", "what a release waits for")
