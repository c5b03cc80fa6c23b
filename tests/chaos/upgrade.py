#!/usr/bin/env python3
"""Two releases side by side: `./dev test upgrade`.

A cluster of the last release under the load of `./dev chaos` gets the programs of this tree, node by node in an order
of chance, then those of the last release again, and then those of this tree for good. Its level is finalized, and old
programs are started by mistake. Everything that is checked after chaos has to hold, and no group reads a record twice
across the finalizing."""

import argparse
import json
import os
import pathlib
import random
import re
import sys
import time
from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))
sys.dont_write_bytecode = True
sys.path[:0] = [HERE, os.path.join(ROOT, "tests/client")]
import checker  # noqa: E402
import faults  # noqa: E402
import releases  # noqa: E402
import run  # noqa: E402
from harness import deps  # noqa: E402

SETTLE_S = 6  # every member has sent a heartbeat by then
DISTURBED = re.compile(r"given|again.*(INVALID_TXN_STATE|INVALID_PRODUCER_ID_MAPPING)")


def check_kept_back(cluster: Any, old: Any) -> None:
    asked = next(broker for broker in cluster.brokers if broker is not old)
    obstacle = json.loads(asked.ask("cluster", "upgrade", "status", "--json"))["obstacle"] or ""
    # A leading controller of the first release knows nothing of levels.
    if old.name not in obstacle and "the leading controller" not in obstacle:
        raise checker.Wrong(f"{old.name} runs the last release, and what keeps the level back is: {obstacle!r}")


def finalize(cluster: Any, arguments: argparse.Namespace, dice: random.Random) -> Any:
    """No member of a group is given partitions anew for it, and no coordinator forgets a transaction."""
    folder = pathlib.Path(cluster.brokers[0].folder).parent

    def disturbances() -> dict[str, list[str]]:
        clients = [path for pattern in ("c?", "classic?", "consumer?") for path in folder.glob(pattern)]
        return {
            path.name: [line for line in path.read_text().splitlines() if DISTURBED.match(line)] for path in clients
        }

    def done() -> None:
        began = time.monotonic()
        if cluster.brokers[0].ask("cluster", "upgrade", "finalize", "--yes") is None:
            raise checker.Wrong("finalizing fails: " + cluster.brokers[0].ask("cluster", "upgrade", "status"))
        checker.await_in_sync(cluster, os.path.join(arguments.bin, "moldau"), 60)
        run.say(f"  groups and transactions have moved after {time.monotonic() - began:.2f} s")
        time.sleep(SETTLE_S)

    before = None
    while before != (before := disturbances()):  # those of the roll come first
        time.sleep(SETTLE_S)
    happened = run.suffer(cluster, arguments, dice, faults.Fault("finalize", "finalize", done, lambda: None))
    if (after := disturbances()) != before:
        raise checker.Wrong(f"clients were disturbed by finalizing: first {before}, then {after}")
    return happened


def journals(cluster: Any) -> list[pathlib.Path]:
    return [path for broker in cluster.brokers for path in pathlib.Path(broker.data).glob(".moldau-journal")]


def by_mistake(node: Any, arguments: argparse.Namespace, says: str) -> Any:
    def files() -> dict[pathlib.Path, int]:
        paths = pathlib.Path(node.data).rglob("*")
        return {path: hash(path.read_bytes()) for path in paths if path.is_file() and path.name != ".lock"}

    def done() -> None:
        node.stop()
        before = files()
        node.run_programs_of(arguments.release)
        node.start()
        status, last = node.process.wait(30), node.log().rsplit("--- start", 1)[1]
        if status == 0 or says not in last:
            raise checker.Wrong(f"the old {node.name} ended with {status} and said: {last}")
        if changed := {str(path) for path, _ in files().items() ^ before.items()}:
            raise checker.Wrong(f"the old {node.name} changed {sorted(changed)}")
        run.say("  " + last.splitlines()[-1])
        node.run_programs_of(arguments.bin)

    return faults.Fault("old program by mistake", f"{node.name} is old by mistake", done, node.start)


def roll(cluster: Any, arguments: argparse.Namespace, dice: random.Random) -> list[Any]:
    log = []
    ways = [("goes forward", arguments.bin), ("goes back", arguments.release), ("goes forward for good", arguments.bin)]
    for kind, programs in ways:
        order = dice.sample(cluster.nodes, len(cluster.nodes))
        for node in order:
            if node is order[-1] and programs == arguments.bin:
                check_kept_back(cluster, node)
            log.append(run.suffer(cluster, arguments, dice, faults.change_release(kind, node, programs)))
    if journals(cluster):
        raise checker.Wrong(f"journals before the level is finalized: {journals(cluster)}")
    log.append(finalize(cluster, arguments, dice))
    if not journals(cluster):
        raise checker.Wrong("no journal after the level is finalized")
    for nodes, says in (cluster.brokers, "start a later release"), (cluster.controllers, "this release does not know"):
        log.append(run.suffer(cluster, arguments, dice, by_mistake(dice.choice(nodes), arguments, says)))
    return log


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="./dev test upgrade", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--bin", default=os.path.join(ROOT, "build/release/bin"), help="the programs of this tree")
    parser.add_argument("--release", help="the folder of another release's programs (default: the last one's)")
    parser.add_argument("--seed", type=int, default=int.from_bytes(os.urandom(4), "big"))
    parser.add_argument("--keep", action="store_true", help="keep the folder of the run")
    arguments = parser.parse_args()
    arguments.disk_mb, arguments.longest = 0, 1
    try:
        arguments.release = os.path.abspath(arguments.release or releases.programs_of(releases.LAST))
    except deps.Missing as missing:
        print(f"skip  upgrade: {missing}\n0 passed, 0 failed, 1 skipped")
        return 0
    return int(run.main(arguments, begin_with=arguments.release, story=roll, command="test upgrade"))


if __name__ == "__main__":
    sys.exit(main())
