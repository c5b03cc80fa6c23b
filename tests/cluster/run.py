#!/usr/bin/env python3
"""A cluster of three controllers and three brokers that loses some of them: what was acknowledged with acks=all
is there exactly once and in order, replicas leave the in-sync set and come back.

usage: run.py --binaries DIRECTORY [--only WORD] [--seed N]"""

import argparse
import functools
import importlib
import os
import random
import shutil
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from cluster.numbered_topic import create, describe, in_sync
from crash.numbered import PARTITIONS, Writer, check_all_there
from harness.checks import check, equal
from harness.cluster import Cluster
from harness.process import kill_all
from harness.seed import default_seed
from harness.suite import Suite
from harness.tree import ROOT
from harness.wait import seconds_until, until


def kill_leaders(cluster, dice):
    """kill -9 of a broker that leads, one after the other, under load."""
    create(cluster)
    writer = Writer(cluster.bootstrap)
    shrunk, back = [], []
    try:
        for _ in range(3):
            time.sleep(dice.uniform(0.5, 1.5))
            victim = cluster.broker(describe(cluster)[dice.randrange(PARTITIONS)][0])
            check(victim.alive(), f"{victim.name} died by itself:\n{victim.log()[-3000:]}")
            victim.kill()
            shrunk.append(seconds_until("leaders moved, the dead one out of sync", 20, lambda: all(
                leader not in (-1, victim.id) and victim.id not in isr
                for leader, _, isr in describe(cluster).values())))
            victim.start()
            back.append(seconds_until("in sync again", 30, lambda: in_sync(cluster, 3)))
    finally:
        acked = writer.end()
    told = check_all_there(cluster.bootstrap, acked)
    return f"{told}; leaders moved in at most {max(shrunk):.1f} s, in sync again in at most {max(back):.1f} s"


def kill_controllers(cluster, dice):
    """kill -9 of each controller in turn: no produce fails."""
    create(cluster)
    writer = Writer(cluster.bootstrap)
    try:
        for controller in cluster.controllers:
            time.sleep(dice.uniform(0.5, 1.0))
            controller.kill()
            time.sleep(dice.uniform(1.0, 2.0))
            controller.start()
            for broker in cluster.brokers:
                check(broker.alive(), f"{broker.name} ended:\n{broker.log()[-3000:]}")
            until("ready again", 20, lambda: all(broker.is_ready() for broker in cluster.brokers))
    finally:
        acked = writer.end()
    return check_all_there(cluster.bootstrap, acked)


def silence_a_leader(cluster, dice):
    """SIGSTOP of a broker that leads, under load: others lead, and end their clients' connections so that those ask."""
    create(cluster)
    writer = Writer(cluster.bootstrap)
    recalled = "moldau_client_connections_recalled_total"
    try:
        # A client that only knows the silent broker is out of reach.
        until("the producer writes to each broker", 20, lambda: all(
            broker.metric("moldau_produced_records_total") > 0 for broker in cluster.brokers))
        time.sleep(dice.uniform(0.5, 1.5))
        victim = cluster.broker(describe(cluster)[dice.randrange(PARTITIONS)][0])
        others = [broker for broker in cluster.brokers if broker is not victim]
        equal([broker.metric(recalled) for broker in others], [0, 0], "connections recalled while all is well")
        victim.pause()
        try:
            took = seconds_until("both others have recalled their clients", 20, lambda: all(
                broker.metric(recalled) > 0 for broker in others))
            cluster.bootstrap = ",".join(broker.bootstrap for broker in others)
            check(all(leader not in (-1, victim.id) for leader, _, _ in describe(cluster).values()), "the silent broker leads")
        finally:
            victim.resume()
        until("in sync again", 30, lambda: in_sync(cluster, 3))
    finally:
        acked = writer.end()
    return f"{check_all_there(cluster.bootstrap, acked)}; clients recalled after {took:.1f} s"


def restart_in_turn(cluster, dice):
    """SIGTERM of each broker in turn under load: leaders move first, the end is clean and known as clean."""
    create(cluster)
    writer = Writer(cluster.bootstrap)
    took = []
    try:
        for broker in cluster.brokers:
            time.sleep(dice.uniform(0.3, 0.8))
            seconds, status = broker.stop()
            equal(status, 0, f"{broker.name} at SIGTERM:\n{broker.log()[-3000:]}")
            took.append(seconds)
            check(all(leader not in (-1, broker.id) for leader, _, _ in describe(cluster).values()),
                  f"{broker.name} ended while it led")
            with open(os.path.join(broker.logs, ".kafka_cleanshutdown")) as marker:
                check('"brokerEpoch":-1' not in marker.read(), "the clean end does not say of which registration")
            broker.start()
            until("in sync again", 30, lambda: in_sync(cluster, 3))
    finally:
        acked = writer.end()
    return f"{check_all_there(cluster.bootstrap, acked)}; ended in at most {max(took):.2f} s"


def on_a_cluster(test, binaries, seed, folder):
    cluster = Cluster(folder, binaries)
    try:
        cluster.start()
        told = test(cluster, random.Random(seed))
        cluster.stop_cleanly()
        return told
    except Exception:
        kill_all()  # A running node would move its files during the copy.
        kept = ROOT / f"build/test-logs/cluster/seed-{seed}"
        shutil.copytree(folder, kept, dirs_exist_ok=True)
        print(f"again with: tests/cluster/run.py --seed {seed}; its data: {kept}\n{cluster.logs()}")
        raise


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--binaries", default="build/release/bin")
    parser.add_argument("--only", default="")
    parser.add_argument("--seed", type=int, default=default_seed())
    arguments = parser.parse_args()
    binaries = os.path.abspath(arguments.binaries)
    print(f"seed {arguments.seed}", flush=True)
    with Suite("cluster", arguments.only) as suite:
        for name, test in (("kill -9 of leaders loses nothing and heals", kill_leaders),
                           ("kill -9 of controllers is not noticed by producers", kill_controllers),
                           ("a leader that falls silent is left by its clients", silence_a_leader),
                           ("brokers restart in turn, cleanly", restart_in_turn)):
            suite.run_in_folder(f"cluster: {name}", functools.partial(on_a_cluster, test, binaries, arguments.seed))
        for path in sorted(Path(__file__).parent.glob("test_*.py")):  # test_NAME.py has the function run_NAME.
            module = importlib.import_module(f"cluster.{path.stem}")
            getattr(module, path.stem.replace("test_", "run_", 1))(suite, binaries)
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
