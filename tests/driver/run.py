#!/usr/bin/env python3
"""`./dev test`: installs packages, builds, runs each kind of tests and adds up the results.
It must be started in the root of the tree."""

import os
import shlex
import signal
import subprocess
import sys
import time
from pathlib import Path

from builder import Builder
from plan import Plan, Step, plan_of
from report import Count, Row, count_of, failures_in, table, total_of

LOGS = Path("build/test-logs")
PREREQUISITES = "packaging/prerequisites.sh"


def announce(text: str) -> None:
    print(f"\033[1mdev: {text}\033[0m" if sys.stdout.isatty() else f"dev: {text}", flush=True)


def ask(*command: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)


def prepare(steps: list[Step]) -> dict[str, str]:
    """Installs all packages first, so that sudo asks at most once. Returns the reason for each kind that cannot run."""
    probes = {step.name: ask(*shlex.split(step.kind.probe)) for step in steps if step.kind.probe}
    reasons = {name: probe.stdout.strip() for name, probe in probes.items() if probe.returncode != 0}
    reasons |= {step.name: "it needs root" for step in steps if step.kind.root and os.geteuid() != 0}
    possible = [step for step in steps if step.name not in reasons]
    if any(step.build for step in possible) and subprocess.run([PREREQUISITES, "@build"]).returncode != 0:
        sys.exit("dev: Moldau cannot be built without these packages.")
    packages = [word for step in possible for word in f"{step.kind.needs} {step.kind.wants}".split()]
    if subprocess.run([PREREQUISITES, *packages]).returncode != 0:
        announce("The tests that need these packages will be skipped.")
        for step in possible:
            if missing := ask(PREREQUISITES, "--missing", *step.kind.needs.split()).stdout.strip():
                reasons[step.name] = f"these packages are not installed: {missing}"
    return reasons


def execute(command: list[str], log: Path) -> int:
    """Runs the command, shows its output as it comes, and appends it to the log."""
    with open(log, "ab") as kept, subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                                   stderr=subprocess.STDOUT) as process:
        def copy_output() -> None:
            while process.stdout and (chunk := os.read(process.stdout.fileno(), 65536)):
                for out in (sys.stdout.buffer, kept):
                    out.write(chunk)
                    out.flush()
        try:
            copy_output()
        except KeyboardInterrupt:
            # A signal to the process group has reached the suite too, and a second one would interrupt its cleanup.
            try:
                process.wait(20)
            except subprocess.TimeoutExpired:
                process.terminate()
            copy_output()
            raise
        return process.wait()


def run_step(step: Step) -> Count:
    log = LOGS / f"{step.name}.log"
    log.write_text("")
    for command in step.commands[:-1]:
        if status := execute(command, log):
            return Count(failed=1, note=f"{shlex.join(command)} exited with status {status}")
    status = execute(step.commands[-1], log)
    return count_of(log.read_text(errors="replace"), status)


def not_run(reason: str) -> Count:
    """CI that runs as root must run everything."""
    if os.environ.get("CI") and os.geteuid() == 0:
        return Count(failed=1, note=reason)
    return Count(skipped=1, note=reason)


def run_plan(plan: Plan, rows: list[Row]) -> None:
    """Appends a row for each kind when it finishes, so that an interrupted run has a report too."""
    reasons = prepare(plan.steps)
    LOGS.mkdir(parents=True, exist_ok=True)
    builds = [step.build for step in plan.steps if step.build and step.name not in reasons]
    builder = Builder(builds, LOGS)
    waited = 0.0
    try:
        for step in plan.steps:
            announce(f"test {step.name}: {step.kind.about}")
            began = time.monotonic()
            built = step.name in reasons or not step.build or builder.wait_for(step.build)
            waited += time.monotonic() - began
            began = time.monotonic()
            if step.name in reasons:
                print(f"{step.name} cannot run here: {reasons[step.name]}", flush=True)
                count = not_run(reasons[step.name])
            else:
                count = run_step(step) if built else Count(failed=1, note="the build failed")
            rows.append(Row(step.name, time.monotonic() - began, step.budget, count))
    finally:
        builder.stop()
        if builds:
            rows.insert(0, Row("build", waited, plan.build_budget))


def repeat_failures(rows: list[Row]) -> None:
    """A long run scrolls its failures out of sight, and a CI service may keep only the end of the output."""
    for row in rows:
        log = LOGS / f"{row.name}.log"
        if row.count and row.count.failed and not row.count.note and log.exists():
            print(f"\nFailures of {row.name}, from {log}:", *failures_in(log.read_text(errors="replace")), sep="\n")


def main(plan: Plan) -> int:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    os.environ["PYTHONUNBUFFERED"] = "1"
    rows: list[Row] = []
    began = time.monotonic()
    try:
        run_plan(plan, rows)
    except KeyboardInterrupt:
        finished = {row.name for row in rows}
        for step in (step for step in plan.steps if step.name not in finished):
            uncounted = time.monotonic() - began - sum(row.seconds for row in rows)  # All of it goes to the first.
            rows.append(Row(step.name, uncounted, step.budget, Count(failed=1, note="the run was interrupted")))
    except OSError as error:
        sys.exit(f"dev: {error}")
    repeat_failures(rows)
    print("\n" + table(rows))
    total = total_of(rows)
    return int(total.failed > 0 or total.passed + total.skipped == 0)


if __name__ == "__main__":
    sys.exit(main(plan_of(sys.argv[1:])))
