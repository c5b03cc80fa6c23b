"""Runs seeds of every workload of the simulator, from MOLDAU_SEED on, each twice: equal digests are part of the test.
Each workload is a test. Then the programs with seeded defects beside SIM: each must find all of its own.

usage: sim_seeds.py SIM [SEEDS | --long [storage | cluster]]

--long runs twenty times the usual seeds, of all workloads or of one half. The seeded defects belong to `cluster`.

With MOLDAU_SANITIZER, each workload runs a tenth of its seeds once, and no program has seeded defects."""

import concurrent.futures
import glob
import os
import re
import subprocess
import sys
import time

SEEDS = 30
# A seed of these is a life for each operation of a disk: seconds, not a tenth of one.
FEWER = {"metadata-each-operation": 15, "node-moves": 5, "node-each-operation": 10, "rot": 13, "metadata": 15,
         "client": 10, "registry": 10, "link": 7, "share": 4, "tiered-restore": 3, "tiered": 3,
         "tiered-each-operation": 2, "tiered-operations": 10, "tiered-failback": 3, "tiered-undo": 6,
         "tiered-owners": 6, "tiered-idle": 1, "slow-follower": 3, "absences": 7,
         "refused-batch": 3, "replaced-coordinator": 5, "full-coordinators": 5, "link-moved-groups": 10,
         "link-lost-source": 20, "product": 25, "bucket-replication": 10, "bucket-bypass": 6, "many-reactors": 4}
# A seed of these takes about half a minute, so they run only with --long, and only so many seeds.
LONG_ONLY = {"hundred-brokers": 2}
STORAGE = ("node", "metadata", "rot", "tiered", "damaged", "deletions", "lookups", "restores", "upgrade")  # Prefixes.
SECONDS_MAX = 1200
IS_SANITIZED = bool(os.environ.get("MOLDAU_SANITIZER"))


def run(sim, workload, seeds, timeout):
    began = time.monotonic()
    try:
        result = subprocess.run([sim, "--workload", workload, "--seed", os.environ.get("MOLDAU_SEED", "1"), "--seeds",
                                 *([str(max(1, seeds // 10))] if IS_SANITIZED else [str(seeds), "--twice"])],
                                stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace",
                                timeout=timeout)
        ok, said = result.returncode == 0, (result.stdout + result.stderr).strip()
    except subprocess.TimeoutExpired:
        ok, said = False, f"it did not finish {seeds} seeds in {timeout} s"
    return workload, ok, said, time.monotonic() - began


def find_defects(program):
    """A program `*_mutants` ends with 0 when every seeded defect was found."""
    began = time.monotonic()
    try:
        result = subprocess.run([program], stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace",
                                timeout=SECONDS_MAX)
        ok, said = result.returncode == 0, (result.stdout + result.stderr).strip()
    except subprocess.TimeoutExpired:
        ok, said = False, f"it did not finish in {SECONDS_MAX} s"
    return ok, said, time.monotonic() - began


def main():
    sim = sys.argv[1]
    scale = 20 if sys.argv[2:3] == ["--long"] else 1
    half = sys.argv[3] if len(sys.argv) > 3 else None
    asked = int(sys.argv[2]) if len(sys.argv) > 2 and scale == 1 else None
    usage = subprocess.run([sim, "--help"], capture_output=True, text=True).stderr
    workloads = re.search(r"workloads:(.*)", usage).group(1).split()
    workloads = [name for name in workloads if scale > 1 or name not in LONG_ONLY]
    passed = failed = 0
    programs = sorted(glob.glob(os.path.join(os.path.dirname(sim), "*_mutants")))
    if not programs and not IS_SANITIZED:
        print("FAIL  seeded defects: no program *_mutants is beside the simulator")
        failed += 1
    if half:
        workloads = [name for name in workloads if name.startswith(STORAGE) == (half == "storage")]
    if half == "storage":
        programs = []
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = pool.map(
            lambda w: run(sim, w, asked or LONG_ONLY.get(w, scale * FEWER.get(w, SEEDS)), scale * SECONDS_MAX),
            workloads)
        # These take longest. They start last, when suites with a higher priority leave more of the cores.
        defects = pool.map(find_defects, programs)
        for workload, ok, said, seconds in results:
            print(f"{'ok   ' if ok else 'FAIL '} sim {workload} ({seconds:.1f} s)  {said.splitlines()[-1] if said else ''}")
            passed += ok
            failed += not ok
            if not ok:
                print("\n".join("      " + line for line in said.splitlines()[-(200 if IS_SANITIZED else 30):]))
    for program, (ok, said, seconds) in zip(programs, defects):
        print(f"{'ok   ' if ok else 'FAIL '} seeded defects: {os.path.basename(program)} ({seconds:.1f} s)")
        passed += ok
        failed += not ok
        if not ok:
            print("\n".join("      " + line for line in said.splitlines()[-40:]))
        for defect, seed, took in re.findall(r"(\S+) +found at seed (\d+) in (\S+) s", said):
            print(f"      The known seed of {defect} is outdated. Put {seed} into its list, which saves {took} s.")
    print(f"{passed} passed, {failed} failed")
    sys.exit(failed != 0 or passed == 0)


if __name__ == "__main__":
    main()
