#!/usr/bin/env python3
"""Two releases side by side: `./dev test upgrade`.

A cluster of the last release (with --long, of each), with non-default settings and under the load of `./dev chaos`,
is rolled to this tree's programs in a random order, rolled back, and rolled forward again. If this tree has a newer
feature version, that is finalized, and old programs are started by mistake. All checks of chaos must hold, the
settings must stay in force, and no group may read a record twice because of finalizing. While the last
release has this tree's feature version, the first release is upgraded too, so that finalizing is always tested."""

import argparse
import functools
import json
import os
import pathlib
import random
import re
import sys
import time
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from chaos import checker, faults, run
from harness import deps, machines, releases
from harness.suite import Suite
from harness.tree import ROOT
from harness.wait import until

LEVELS = pathlib.Path(ROOT, "common/base/level.h").read_text(encoding="utf-8")
NEWEST, JOURNAL = (int(re.findall(name + r" = (\d+)", LEVELS)[0]) for name in ("kLevelMax", "kJournalLevel"))
SETTLE_S = 6  # Every member has sent a heartbeat after this many seconds.
DISTURBED = re.compile(r"given|again.*(INVALID_TXN_STATE|INVALID_PRODUCER_ID_MAPPING)")

# These settings are in the brokers' files, and not in the controllers'.
SETTINGS = {"min.insync.replicas": 3, "message.max.bytes": 2000000, "log.retention.hours": 9000}
INHERITED = {"min.insync.replicas": "3", "max.message.bytes": "2000000", "retention.ms": str(9000 * 3600 * 1000)}
STORED = "log.retention.bytes", str(1 << 40)  # This dynamic config is stored for one broker.


def check_settings(broker: Any) -> None:
    entries = json.loads(broker.ask("config", "get", "topic", faults.TOPIC, *INHERITED, "--json"))
    shown = {each["name"]: each["value"] for each in entries}
    if shown != INHERITED:
        raise checker.Wrong(f"{broker.name} has {shown} after the upgrade, and its file says {INHERITED}")
    stored = json.loads(broker.ask("config", "get", "broker", "1", STORED[0], "--json"))[0]["value"]
    if stored != STORED[1]:
        raise checker.Wrong(f"{STORED[0]} of broker 1 is {stored} after the upgrade, not {STORED[1]}")


def feature_version(cluster: Any) -> int:
    """Returns the finalized feature version. The first release has no command that shows it."""
    return int(json.loads(cluster.brokers[0].ask("cluster", "upgrade", "status", "--json") or '{"level": 1}')["level"])


def check_kept_back(cluster: Any, old: Any) -> None:
    asked = next(broker for broker in cluster.brokers if broker is not old)
    obstacle = json.loads(asked.ask("cluster", "upgrade", "status", "--json"))["obstacle"] or ""
    # An active controller of the first release does not know feature versions.
    if not obstacle or (old.role == "broker" and old.name not in obstacle):
        raise checker.Wrong(f"{old.name} runs the earlier release, and what blocks finalizing is: {obstacle!r}")


def elect_preferred_leaders(broker: Any) -> None:
    """Otherwise the controller does so at a moment of its own, and refuses to finalize while coordinators load."""
    def all_lead() -> bool:
        broker.ask("partition", "elect")
        health = broker.ask("cluster", "health", "--json")
        return health is not None and "leader-not-preferred" not in health

    until("the preferred replicas lead", 60, all_lead, every=0.5)


def finalize(cluster: Any, arguments: argparse.Namespace, rng: random.Random) -> Any:
    """Finalizing must not reassign any group's partitions, and no coordinator may forget a transaction."""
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

    elect_preferred_leaders(cluster.brokers[0])
    before = None
    while before != (before := disturbances()):  # The rebalances that the rolling restart caused must finish first.
        time.sleep(SETTLE_S)
    happened = run.suffer(cluster, arguments, rng, faults.Fault("finalize", "finalize", done, lambda: None))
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
        node.launch()
        status, last = node.process.wait(30), node.log()
        if status == 0 or says not in last:
            raise checker.Wrong(f"the old {node.name} exited with status {status} and said: {last}")
        if changed := {str(path) for path, _ in files().items() ^ before.items()}:
            raise checker.Wrong(f"the old {node.name} changed {sorted(changed)}")
        run.say("  " + last.splitlines()[-1])
        node.run_programs_of(arguments.bin)

    return faults.Fault("old program by mistake", f"{node.name} is old by mistake", done, node.launch)


def roll(cluster: Any, arguments: argparse.Namespace, rng: random.Random) -> list[Any]:
    log = []
    began_at = feature_version(cluster)
    if cluster.brokers[0].ask("config", "set", "broker", "1", "=".join(STORED)) is None:
        raise checker.Wrong(f"the earlier release does not store {STORED[0]}")
    ways = [("goes forward", arguments.bin), ("goes back", arguments.release), ("goes forward for good", arguments.bin)]
    for kind, programs in ways:
        order = rng.sample(cluster.nodes, len(cluster.nodes))
        for node in order:
            if node is order[-1] and programs == arguments.bin and began_at < NEWEST:
                check_kept_back(cluster, node)
            log.append(run.suffer(cluster, arguments, rng, faults.change_release(kind, node, programs)))
    for broker in cluster.brokers:
        check_settings(broker)
    if began_at == NEWEST:
        return log
    if journals(cluster) and began_at < JOURNAL:
        raise checker.Wrong(f"journals before the feature version is finalized: {journals(cluster)}")
    log.append(finalize(cluster, arguments, rng))
    if not journals(cluster):
        raise checker.Wrong("no journal after the feature version is finalized")
    check_settings(cluster.brokers[0])
    for nodes, says in (cluster.brokers, "start a later release"), (cluster.controllers, "this release"):
        log.append(run.suffer(cluster, arguments, rng, by_mistake(rng.choice(nodes), arguments, says)))
    return log


def upgrade_from(release: str, arguments: argparse.Namespace) -> None:
    if why := machines.possible():
        raise deps.Missing(why)
    arguments.release = os.path.abspath(releases.programs_of(release) if release in releases.RELEASED else release)
    run.say(f"upgrade from {release}")
    run.test(arguments, arguments.release, roll, f"test upgrade --release {release}", SETTINGS)


def usual_releases() -> list[str]:
    """Returns the last release. If that leaves nothing to finalize, the first release is added."""
    names = pathlib.Path(ROOT, f"tests/compat/released/{releases.LAST}.txt").read_text(encoding="utf-8")
    return [releases.LAST, *(releases.RELEASED[:1] if names.startswith(f"level {NEWEST}\n") else [])]


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="./dev test upgrade", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--bin", default=os.path.join(ROOT, "build/release/bin"), help="the programs of this tree")
    parser.add_argument("--release", help="upgrade only from this released commit, or folder with programs")
    parser.add_argument("--long", action="store_true", help="upgrade from each released commit")
    parser.add_argument("--seed", type=int, default=int.from_bytes(os.urandom(4), "big"))
    parser.add_argument("--keep", action="store_true", help="keep the folder of the run")
    arguments = parser.parse_args()
    arguments.disk_mb, arguments.longest = 0, 1
    with Suite("upgrade", must_run_all=False) as suite:
        released = releases.RELEASED if arguments.long else usual_releases()
        for release in [arguments.release] if arguments.release else released:
            suite.run(f"upgrade: from {release}", functools.partial(upgrade_from, release, arguments))
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
