"""All lint checks. Each check is a test: prints its name, then what is wrong, and counts as passed or failed.

usage: run.py [WORD] [--all]        only the checks whose name contains WORD
       run.py --compiling [--all]   only the checks that compile C++, which take minutes
       run.py --quick [--all]       all the others

The slow checks leave out what has not changed since the commit PASSED, unless --all is given."""

import functools
import os
import re
import shutil
import subprocess
import sys

sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
import alone  # noqa: E402
import clang_tidy  # noqa: E402
import javascript_checks  # noqa: E402
import layers  # noqa: E402
import python_checks  # noqa: E402
import tidy  # noqa: E402
import vocabulary  # noqa: E402
from baseline import Baseline  # noqa: E402
from harness import releases  # noqa: E402
from result import Result  # noqa: E402
from tree import ROOT, tracked  # noqa: E402

SHOWN = 30
# This commit has passed all checks in CI. A merge base would not do: there, origin/main is the commit under test.
PASSED = "35d57fdc"
COMPILING = {"analysis": "analysis: its checks catch what they should", "clang": clang_tidy.NAME, "alone": alone.NAME}


def check_format(root, files, baseline):
    name = "format: clang-format agrees"
    if not shutil.which("clang-format-19"):
        yield Result(name, missing="clang-format-19 is not installed")
        return
    covered = [f for f in files if f.endswith((".h", ".cc", ".c"))]
    has_same_style = baseline.is_same_matching("*.clang-format*")
    code = [f for f in covered if not (has_same_style and baseline.is_same([f]))]
    problems = []
    for start in range(0, len(code), 200):
        result = subprocess.run(["clang-format-19", "--dry-run", "-Werror", *code[start:start + 200]],
                                cwd=root, capture_output=True, text=True)
        wrong = {line.split(":")[0] for line in result.stderr.splitlines() if "error:" in line}
        problems += [f"{path}: run ./dev fmt" for path in sorted(wrong)]
        if result.returncode and not wrong:
            problems.append(result.stderr.strip()[:500])
    yield Result(name, problems, len(covered), len(code))


def check_scripts(root, files):
    problems, covered = [], 0
    for path in files:
        if path.endswith(".py"):
            covered += 1
            with open(os.path.join(root, path), encoding="utf-8") as file:
                text = file.read()
            try:
                compile(text, path, "exec")
            except SyntaxError as error:
                problems.append(f"{path}: {error}")
        elif path.endswith(".sh") or path in ("dev", ".ci/run", "tests/sim/run", "tests/bench/run"):
            with open(os.path.join(root, path), encoding="utf-8") as file:
                if "bash" not in file.readline():
                    continue
            covered += 1
            result = subprocess.run(["bash", "-n", path], cwd=root, capture_output=True, text=True)
            if result.returncode:
                problems.append(result.stderr.strip())
    yield Result("scripts: Python and bash parse", problems, covered)


def run_unit_tests(name, script):
    result = subprocess.run([sys.executable, script], capture_output=True, text=True)
    ran = re.search(r"^Ran (\d+) test", result.stderr, re.M)
    return Result(name, result.stderr.splitlines() if result.returncode else [], int(ran[1]) if ran else 0, unit="test")


def check_self(root, files):
    yield run_unit_tests("lint: its rules catch what they should", os.path.join(root, "tests/lint/lint_test.py"))


def check_self_compiling(root, files):
    if shutil.which(clang_tidy.TOOL) and shutil.which(alone.TOOL):
        yield run_unit_tests(COMPILING["analysis"], os.path.join(root, "tests/lint/compiling_test.py"))
    else:
        yield Result(COMPILING["analysis"], missing=f"it needs {clang_tidy.TOOL} and {alone.TOOL}")


def results_of(word, root, files, baseline):
    def with_baseline(check):
        return functools.partial(check, baseline=baseline)

    kinds = {"lint": check_self, "layers": layers.check, "tidy": with_baseline(tidy.check),
             "format": with_baseline(check_format), "scripts": check_scripts, "vocabulary": vocabulary.check,
             "python": with_baseline(python_checks.check), "javascript": with_baseline(javascript_checks.check),
             "analysis": check_self_compiling, "clang": with_baseline(clang_tidy.check),
             "alone": with_baseline(alone.check)}
    word = {"headers": "alone"}.get(word, word)
    if word in ("--quick", "--compiling"):
        wanted, word = [kind for kind in kinds if (kind in COMPILING) == (word == "--compiling")], ""
    else:
        wanted = [word] if word in kinds else [kind for kind in kinds if kind not in COMPILING or word in COMPILING[kind]]
    return (result for kind in wanted for result in kinds[kind](root, files) if word in result.name)


def show(result):
    """Prints a result and returns its verdict. In CI, a check that cannot run fails."""
    if result.missing:
        verdict = "FAIL" if os.environ.get("CI") else "skip"
        print(f"{verdict}  {result.name}: {result.missing}", flush=True)
        return verdict
    problems = result.problems or ([] if result.covered else [f"It selected no {result.unit}."])
    verdict = "FAIL" if problems else "ok"
    more = [f"... and {len(problems) - SHOWN} more"] if len(problems) > SHOWN else []
    print(f"{verdict:4}  {result.name} ({result.extent()})", *problems[:SHOWN], *more, sep="\n      ", flush=True)
    return verdict


def report(results):
    """Prints the results and their count, and returns the exit status."""
    verdicts = [show(result) for result in results]
    if not verdicts:
        print("FAIL  No check has such a name.")
        verdicts = ["FAIL"]
    passed, failed, skipped = map(verdicts.count, ("ok", "FAIL", "skip"))
    print(f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else ""))
    return int(failed > 0 or passed == 0)


def main():
    word = next((word for word in sys.argv[1:] if word != "--all"), "")
    everything = "--all" in sys.argv
    commit = releases.LAST if everything else PASSED
    baseline = Baseline(ROOT, commit, everything)
    if not baseline.commit:
        print(f"Git lacks the commit {commit}, so every file is checked. `git fetch --unshallow` gets it.")
    sys.exit(report(results_of(word, ROOT, tracked(), baseline)))


if __name__ == "__main__":
    main()
