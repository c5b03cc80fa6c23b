#!/usr/bin/env python3
"""kill -9 in a loop under load: what was acknowledged with acks=all is there exactly once and in order.

usage: run.py --moldau BINARY [--rounds N] [--seed N] [--against kafka]

An idempotent producer writes numbered records to four partitions all the while. Each round kills the node at
a moment drawn from the seed, some of them while it starts. At the end every acknowledged record has to be
at the offset that was acknowledged, and the numbers of each partition have to rise without a repetition."""

import argparse
import pathlib
import random
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from crash.numbered import PARTITIONS, TOPIC, Writer, check_all_there
from harness import deps, node as nodes, wire
from harness.checks import check, equal
from harness.seed import default_seed
from harness.suite import Suite
from harness.wait import until


def kill_in_rounds(node, rounds, dice):
    """Returns the seconds from each start to readiness."""
    took = []
    for _ in range(rounds):
        time.sleep(dice.uniform(0.05, 1.2))
        check(node.alive(), "the node died by itself:\n" + node.log()[-3000:])
        node.kill()
        if dice.random() < 0.25:  # killed again while it starts
            node.launch()
            time.sleep(dice.uniform(0, 0.06))
            node.kill()
        took.append(node.start())
    return took


def crash(node, rounds, seed):
    dice = random.Random(seed)
    node.start()
    with wire.Connection(node) as c:
        equal(wire.create_topic(c, TOPIC, PARTITIONS, {"segment.bytes": str(1 << 20)}), 0, "creating the topic")
    writer = Writer(node.bootstrap)
    until("the producer writes", 60, lambda: any(path.stat().st_size for path in Path(node.logs).glob(f"{TOPIC}-*/*.log")))
    took = kill_in_rounds(node, rounds, dice)
    acked = writer.end()
    node.kill()
    took.append(node.start())
    stored = check_all_there(node.bootstrap, acked)
    node.stop()
    took.sort()
    return f"{len(took)} kills, {stored}; ready again in {took[len(took) // 2]:.3f} s (median), {took[-1]:.3f} s (worst)"


def lose_pages(node):
    """A kill leaves the page cache. Cutting the files does what a loss of power may do."""
    logs = pathlib.Path(node.logs)
    files = [logs / f"lost-{partition}" / f"{0:020}.log" for partition in range(PARTITIONS)]
    node.start()
    with wire.Connection(node) as c:
        def write(rounds):
            for i in range(rounds * PARTITIONS):
                equal(wire.produce(c, "lost", wire.batch(), -1, i % PARTITIONS)[0], 0, "producing")

        equal(wire.create_topic(c, "lost", PARTITIONS), 0, "creating the topic")

        def journal_is_used():
            # The file exists before the node uses it, so only an entry shows that appends go there.
            if (logs / ".moldau-journal").exists() and b"lost-" in (logs / ".moldau-journal").read_bytes():
                return True
            write(5)
            return False

        until("something is written to a journal", 60, journal_is_used, every=0)
        write(25)
    node.kill()
    whole = [file.read_bytes() for file in files]
    journal = (logs / ".moldau-journal").read_bytes()
    size, cut = len(wire.batch()), 0
    for file, content in zip(files, whole):
        # An append is not in the journal if a sync of its file came first.
        while content and file.parent.name.encode() + content[-size:] in journal:
            content, cut = content[:-size], cut + 1
        file.write_bytes(content)
    check(cut > 0, "the journal has none of the last appends")
    node.start()
    node.stop()
    check([file.read_bytes() for file in files] == whole, "the files are not as they were")
    check(not (logs / ".moldau-journal").exists(), "a clean stop leaves a journal")
    return f"{cut} batches came back"


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--moldau", default="build/release/bin/moldau")
    parser.add_argument("--against", choices=["moldau", "kafka"], default="moldau")
    parser.add_argument("--rounds", type=int, default=20)
    parser.add_argument("--seed", type=int, default=default_seed())
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="moldau-crash-") as folder, Suite("crash") as suite:
        if arguments.against == "kafka":
            node = nodes.Kafka(folder, deps.kafka_lib(True))
        else:
            node = nodes.Moldau(folder, arguments.moldau)
        print(f"seed {arguments.seed}", flush=True)
        suite.run("crash: kill -9 in a loop loses nothing that was acknowledged",
                  lambda: crash(node, arguments.rounds, arguments.seed))
        file_system = subprocess.check_output(["stat", "-f", "-c", "%T", folder], text=True).strip()
        if file_system not in ("ext2/ext3", "xfs", "btrfs", "tmpfs"):
            print(f"skip  crash: the journal brings back what the files lost: there is no journal on {file_system}")
        elif arguments.against == "moldau" and not suite.failed:
            suite.run("crash: the journal brings back what the files lost", lambda: lose_pages(node))
        if suite.failed:
            print(f"again with: tests/crash/run.py --seed {arguments.seed}\n{node.log()[-3000:]}")
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
