"""Records how a release behaves in transcripts, and replays the recordings with other programs.

The transcripts are those of tests/cli at the release's commit, and those of cases/ today. A recording has the
commands and files too, so a replay needs neither git's history nor the release."""

import concurrent.futures
import json
import re
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from compat.observe import Observer, Seen
from compat.shapes import differences, expectation
from harness.checks import check
from harness.releases import RELEASED
from harness.system_yaml import yaml
from harness.transcript import Step, new_shell, steps_of
from harness.tree import ROOT

HERE = Path(__file__).resolve().parent
RUNS = 3  # A value that is not the same in all of these runs is recorded as its type.


def files_at(commit: str, folder: str) -> dict[str, str]:
    def git(*words: str) -> str:
        return subprocess.run(["git", "-C", ROOT, *words], check=True, capture_output=True, text=True).stdout

    entries = [line.split() for line in git("ls-tree", commit, folder + "/").splitlines()]
    return {Path(path).name: git("show", blob) for _, kind, blob, path in entries if kind == "blob"}


def observe(steps: Sequence[Step], files: Mapping[str, str], binaries: Path) -> list[Seen]:
    with new_shell(binaries, files) as shell:
        observer = Observer(shell)
        return [observer.step(step.sign, step.command) for step in steps]


def accepted(steps: Sequence[Step], binaries: Path) -> list[Step]:
    """Leaves out the steps of a case that the release refuses, unless the case expects that, as in `[1]`."""
    def is_kept(step: Step, seen: Seen) -> bool:
        codes = {code for codes in seen.get("exit", {}).values() for code in codes if code}
        codes |= {status for status in [seen.get("status", 0)] if status >= 400}
        return codes <= {int(code) for code in re.findall(r"^\[(\d+)\]$", step.wanted, re.M)}

    kept = []
    for step, seen in zip(steps, observe(steps, {}, binaries), strict=True):
        if is_kept(step, seen):
            kept.append(step)
        else:
            print(f"left out, because the release refuses it: {step.command[:150]}")
    return kept


def record_one(path: Path, text: str, given: Mapping[str, str], binaries: Path) -> None:
    steps = steps_of(text, "$&>")
    if path.stem.startswith("case-"):
        steps = accepted(steps, binaries)
    files = {name: content for name, content in given.items() if name in text}
    runs = [observe(steps, files, binaries) for _ in range(RUNS)]
    lines = [files, *([step.sign, step.command, expectation(seen)] for step, *seen in zip(steps, *runs, strict=True))]
    path.write_text("".join(json.dumps(line, separators=(",", ":")) + "\n" for line in lines))


def record(commit: str, binaries: Path, only: str) -> None:
    """A case that starts with `# Since COMMIT.` is recorded only for that release and later ones."""
    def applies(text: str) -> bool:
        since = re.match(r"# Since (\w+)\.", text)
        return not since or RELEASED.index(since[1]) <= RELEASED.index(commit)

    texts = {f"cli-{Path(name).stem}": text for name, text in files_at(commit, "tests/cli").items()
             if name.endswith(".txt")}
    texts |= {f"case-{path.stem}": path.read_text() for path in HERE.glob("cases/*.txt")}
    given, folder = files_at(commit, "tests/cli/given"), HERE / "released" / commit
    folder.mkdir(exist_ok=True)
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        jobs = [pool.submit(record_one, folder / f"{name}.jsonl", text, given, binaries) for name, text in texts.items()
                if applies(text) and any(word in name for word in only.split(","))]
        for job in jobs:
            job.result()


def corrections(path: Path) -> list[dict[str, Any]]:
    listed = yaml.safe_load((HERE / "corrections.yaml").read_text())
    return [each for each in listed if f"{path.parent.name}/{path.stem}" in each["recordings"]]


def replay(path: Path, binaries: Path) -> str:
    files, *steps = map(json.loads, path.read_text().splitlines())
    corrected, wrong = corrections(path), []
    for each in corrected:
        count = sum(each["step"] in command for _, command, _ in steps)
        check(count == 1 and each["reason"], f"a correction needs a reason and one step, not {count}: {each['step']}")
    with new_shell(binaries, files) as shell:
        observer = Observer(shell)
        for sign, command, expected in steps:
            correction = next((each for each in corrected if each["step"] in command), {})
            command = correction.get("instead", command)
            seen = observer.step(sign, command)
            found, allowed = list(differences(expected, seen)), correction.get("differences", [])
            if found != allowed:
                wrong += [f"{sign} {command}", *(f"    {line}" for line in found[:10] or ["no difference"])]
                wrong += [f"    corrections.yaml expects: {line}" for line in allowed]
        check(not wrong, "\n".join(["the nodes said:", shell.end_of_log(), "these differ:", *wrong]))
    return f"{len(steps)} steps"
