"""Adds up what GoogleTest programs said in JSON. A program that left no file has died: one failure.

usage: count_gtest.py RESULTS_FOLDER BUILD_FOLDER STATUS_OF_CTEST LABEL"""

import glob
import json
import os
import re
import subprocess
import sys


def programs(build, label):
    """Names of the programs ctest runs under the label."""
    out = subprocess.run(["ctest", "--test-dir", build, "-L", label, "--show-only=json-v1"],
                         capture_output=True, text=True, check=True).stdout
    return sorted(test["name"] for test in json.loads(out)["tests"])


def reasons_for_skips(build):
    """GoogleTest 1.12 prints them, but leaves them out of its report. ctest keeps what the programs printed."""
    with open(os.path.join(build, "Testing/Temporary/LastTest.log"), encoding="utf-8", errors="replace") as log:
        return [f"{place}: {reason}" for place, reason in re.findall(r"^(\S+): Skipped\n(.*)", log.read(), re.M)]


def main():
    results, build, status, label = sys.argv[1], sys.argv[2], int(sys.argv[3]), sys.argv[4]
    passed = failed = skipped = 0
    seen = set()
    for path in sorted(glob.glob(os.path.join(results, "*.json"))):
        with open(path, encoding="utf-8") as file:
            report = json.load(file)
        seen.add(os.path.splitext(os.path.basename(path))[0])
        for suite in report["testsuites"]:
            for test in suite["testsuite"]:
                if "failures" in test:
                    failed += 1
                    print(f"FAIL  {test['classname']}.{test['name']}")
                elif test["result"] == "SKIPPED" or test["status"] == "NOTRUN":
                    skipped += 1
                    print(f"skip  {test['classname']}.{test['name']}")
                else:
                    passed += 1
    if skipped:  # before programs(), whose ctest empties the log
        print("\n".join(f"      {reason}" for reason in reasons_for_skips(build)))
    for name in programs(build, label):
        if name not in seen:
            failed += 1
            print(f"FAIL  {name}: it exited without writing a report")
    if status and not failed:
        failed += 1
        print(f"FAIL  ctest exited with status {status}")
    print(f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else ""))
    sys.exit(failed != 0)


if __name__ == "__main__":
    main()
