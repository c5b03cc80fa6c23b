#!/usr/bin/env python3
"""`./dev test`: installs packages, builds, runs the kinds of tests side by side and adds up the results.
It must be started in the root of the tree."""

import os
import random
import shlex
import signal
import subprocess
import sys
import time
from dataclasses import replace
from pathlib import Path

from builder import Builder
from plan import Plan, Step, plan_of
from report import Count, Row, failures_in, table, total_of
from running import Running, say, stop_all

LOGS = Path("build/test-logs")
PREREQUISITES = "packaging/prerequisites.sh"
PROGRESS_SECONDS = 15


def announce(text: str) -> None:
    say(f"\033[1mdev: {text}\033[0m" if sys.stdout.isatty() else f"dev: {text}")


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


def not_run(reason: str) -> Count:
    """CI that runs as root must run everything."""
    if os.environ.get("CI") and os.geteuid() == 0:
        return Count(failed=1, note=reason)
    return Count(skipped=1, note=reason)


def judged(row: Row) -> Row:
    """A kind that skipped all its tests has not run."""
    if row.count and not row.count.passed and not row.count.failed:
        return replace(row, count=not_run("all its tests were skipped"))
    return row


def may_start(step: Step, running: list[Running], at_once: int) -> bool:
    kinds = [each.step.kind for each in running]
    if step.kind.uses_image and any(kind.uses_image for kind in kinds):
        return False
    alike = sum(kind.computes == step.kind.computes for kind in kinds)
    return alike < (1 if step.kind.computes else at_once)


class Scheduler:
    """Starts each step when its build is done and there is room for it. `rows` has the results, also of a run that
    was interrupted."""

    def __init__(self, plan: Plan, reasons: dict[str, str]) -> None:
        self.plan, self.reasons = plan, reasons
        self.builder = Builder([step.build for step in plan.steps if step.build and step.name not in reasons], LOGS)
        self.running: list[Running] = []
        self.rows: dict[str, Row] = {}

    def run(self) -> None:
        try:
            for part in self.plan.parts:
                self.run_part(list(part))
        except KeyboardInterrupt:
            announce("The run was interrupted. The suites are stopping their processes.")
            stop_all(self.running)
            for step in self.plan.steps:
                self.rows.setdefault(step.name, Row(step.name, 0, 0, 0, Count(failed=1, note="it was interrupted")))
        finally:
            self.builder.stop()

    def run_part(self, waiting: list[Step]) -> None:
        progress_at = time.monotonic() + PROGRESS_SECONDS
        while waiting or self.running:
            for each in [each for each in self.running if not each.is_alive()]:
                self.running.remove(each)
                self.rows[each.step.name] = judged(each.row)
            waiting = [step for step in waiting if not self.try_to_start(step)]
            if time.monotonic() >= progress_at:
                progress_at = time.monotonic() + PROGRESS_SECONDS
                for line in self.builder.progress() if not self.running else []:
                    say(f"compiling: {line}")
            time.sleep(0.02)

    def try_to_start(self, step: Step) -> bool:
        """Returns whether the step has stopped waiting, which it also does if it cannot run."""
        if step.name in self.reasons:
            say(f"{step.name} cannot run here: {self.reasons[step.name]}")
            self.rows[step.name] = Row(step.name, 0, 0, step.budget, not_run(self.reasons[step.name]))
        elif step.build and not self.builder.done[step.build].is_set():
            return False
        elif step.build and step.build not in self.builder.succeeded:
            say(self.builder.errors(step.build))
            self.rows[step.name] = Row(step.name, 0, 0, step.budget, Count(failed=1, note="the build failed"))
        elif may_start(step, self.running, self.plan.at_once):
            announce(f"test {step.name}: {step.kind.about}")
            self.running.append(Running(step, LOGS, prefix=f"[{step.name}] " if len(self.plan.steps) > 1 else ""))
        else:
            return False
        return True


def choose_seed(is_long: bool) -> str:
    """A change must not fail by chance, so only the long run explores new seeds."""
    seed = os.environ.setdefault("MOLDAU_SEED", str(random.randrange(1, 10**9)) if is_long else "1")
    if not seed.isdecimal():
        sys.exit(f"dev: MOLDAU_SEED must be a number, not '{seed}'.")
    os.environ.setdefault("RC_PARAMS", f"seed={seed}")  # RapidCheck reads this variable.
    return seed


def repeat_failures(rows: list[Row]) -> None:
    """A long run scrolls its failures out of sight, and a CI service may keep only the end of the output."""
    for row in rows:
        log = LOGS / f"{row.name}.log"
        if row.count and row.count.failed and not row.count.note and log.exists():
            print(f"\nFailures of {row.name}, from {log}:", *failures_in(log.read_text(errors="replace")), sep="\n")


def main(plan: Plan) -> int:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    os.environ["PYTHONUNBUFFERED"] = "1"
    began, seed = time.monotonic(), choose_seed(plan.is_long)
    try:
        reasons = prepare(plan.steps)
        LOGS.mkdir(parents=True, exist_ok=True)
        scheduler = Scheduler(plan, reasons)
        scheduler.run()
    except KeyboardInterrupt:
        sys.exit("dev: The run was interrupted.")
    except OSError as error:
        sys.exit(f"dev: {error}")
    rows = [scheduler.rows[step.name] for step in plan.steps]
    repeat_failures(rows)
    if plan.is_long:
        print(f"\nMOLDAU_SEED={seed} repeats this run.")
    if scheduler.builder.done:
        rows.insert(0, Row("build", scheduler.builder.seconds, scheduler.builder.cpu_seconds))
    print("\n" + table(rows, time.monotonic() - began))
    total = total_of(rows)
    return int(total.failed > 0 or total.passed + total.skipped == 0)


if __name__ == "__main__":
    sys.exit(main(plan_of(sys.argv[1:])))
