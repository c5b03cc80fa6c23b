#!/usr/bin/env python3
"""Injects faults into a cluster of real processes in network namespaces: `./dev chaos`.

Three controllers and three brokers serve idempotent producers, consumer groups and transactional copiers. One fault
after another hits them: kill -9, SIGTERM, SIGSTOP, network partitions, full or hanging disks, and what operators do
(--only operator). After each fault the cluster must become healthy. At the end every acknowledged record must be at its
offset, once and in order, and all replicas must be identical. See docs/internals/chaos.md."""

import argparse
import os
import random
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from chaos import checker, faults, operator_faults
from chaos.nodes import Cluster, Unled
from harness import deps, machines
from harness.checks import Failed
from harness.process import die_with_parent, spawn
from harness.seed import default_seed
from harness.suite import Suite, exit_on_sigterm
from harness.tree import ROOT

HERE = os.path.dirname(os.path.abspath(__file__))

TOPIC, COPY, PARTITIONS, WRITERS, FOLLOWERS, COPIERS = faults.TOPIC, "chaos.copy", 6, 2, 2, 2
PROTOCOLS = "classic", "consumer"
FOLDERS = "/tmp/moldau-chaos-"
DISK_MB_A_MINUTE = 200  # the load writes about half of that
READ_S = 1200  # for all that half an hour wrote


def say(text):
    print(text, flush=True)


class Clients:
    """On a machine of their own."""

    def __init__(self, machine, cluster, folder):
        self.machine, self.cluster, self.folder = machine, cluster, folder
        self.writers, self.followers, self.copiers = [], {}, []

    def command(self, program, what, *rest):
        return self.machine.command(deps.python(), "-u", "-X", "faulthandler", os.path.join(HERE, program), what,
                                    self.cluster.bootstrap, *rest)

    def create(self, replicas):
        subprocess.run(self.command("client.py", "create", f"{TOPIC},{COPY}", str(PARTITIONS), str(replicas)), check=True,
                       stdin=subprocess.DEVNULL, timeout=60)

    def start(self):
        several = TOPIC, str(PARTITIONS)
        self.writers = [self.begin(f"w{i}", "client.py", "write", *several, f"w{i}", "enable.idempotence=true")
                        for i in range(WRITERS)]
        self.followers = {protocol: [self.begin(f"{protocol}{i}", "client.py", "follow", *several, f"{protocol}{i}", protocol)
                                     for i in range(FOLLOWERS)] for protocol in PROTOCOLS}
        self.copiers = [self.begin(f"c{i}", "copier.py", "copy", TOPIC, COPY, str(PARTITIONS), f"c{i}") for i in range(COPIERS)]

    def begin(self, name, *words):
        base = os.path.join(self.folder, name)
        with open(base, "w") as out, open(base + ".err", "w") as err:
            return base, spawn(self.command(*words), stdin=subprocess.PIPE, stdout=out, stderr=err, preexec_fn=die_with_parent)

    def end(self, clients):
        """The lines of each."""
        for _, process in clients:
            process.stdin.close()
        lines = []
        for base, process in clients:
            status, errors = process.wait(240), Path(base + ".err").read_text(errors="replace")[-2000:]
            if status != 0:
                raise checker.Wrong(f"client {os.path.basename(base)} exited with {status}:\n{errors}")
            if errors:
                say(f"client {os.path.basename(base)} printed:\n{errors}")
            with open(base) as file:
                lines.append([line.rstrip("\n").split("\t") for line in file])
        return lines

    def read_all(self, program, topic):
        result = subprocess.run(self.command(program, "read", topic, str(PARTITIONS)), stdin=subprocess.DEVNULL,
                                capture_output=True, text=True, timeout=READ_S)
        if result.returncode != 0:
            raise checker.Wrong(f"reading all of {topic} failed:\n" + result.stderr[-2000:])
        return [line.split("\t") for line in result.stdout.splitlines()]

    def close(self):
        for _, process in self.writers + sum(self.followers.values(), []) + self.copiers:
            if process.poll() is None:
                process.kill()
                process.wait()


def suffer(cluster, arguments, dice, fault):
    """One fault, until all is in sync again: any one node may go, not two. Returns (fault, began ms, ended ms)."""
    time.sleep(dice.uniform(0.5, 2))
    began = int(time.time() * 1000)
    try:
        fault.done()
    except Unled as unled:
        raise checker.Wrong(f"{fault.text}: no leader for {unled}") from unled
    time.sleep(dice.uniform(0.3, arguments.longest))
    fault.undone()
    ended = int(time.time() * 1000)
    cluster.await_ready(30)
    checker.await_in_sync(cluster, os.path.join(arguments.bin, "moldau"), fault.within)
    say(f"  {fault.text}: for {(ended - began) / 1000:.1f} s, in sync {time.time() - ended / 1000:.1f} s later")
    return fault, began, ended


def inject_faults(cluster, arguments, dice):
    """One fault after the other until the time is up. Returns what happened when."""
    log = []
    until = time.monotonic() + arguments.minutes * 60
    kinds = {**faults.kinds(dice, cluster), **operator_faults.kinds(dice, cluster)}
    for fault in faults.deal(dice, kinds, arguments.only, arguments.once):
        if time.monotonic() > until and not arguments.once:
            break
        log.append(suffer(cluster, arguments, dice, fault))
    return log


def stop_all(cluster):
    """Brokers first: they tell the controllers. Every node has to end by itself and well."""
    for node in cluster.brokers + cluster.controllers:
        status = node.stop().status
        if status != 0:
            raise checker.Wrong(f"{node.name} did not exit with status 0 at SIGTERM: {status}")


def run(arguments, folder, begin_with, story, settings):
    """`begin_with`: the folder of the programs that the nodes run at first. `settings`: for the brokers' files."""
    dice = random.Random(arguments.seed)
    network = machines.Network()
    cluster = clients = None
    try:
        cluster = Cluster(network, folder, begin_with, disk_mb=arguments.disk_mb, settings=settings)
        clients = Clients(network.add(), cluster, folder)
        cluster.start()
        clients.create(3)
        clients.start()
        log = story(cluster, arguments, dice)
        told = [line for lines in clients.end(clients.writers) for line in lines]
        records = checker.check_log(told, clients.read_all("client.py", TOPIC), PARTITIONS)
        for followers in clients.followers.values():
            checker.check_followers(clients.end(followers), records)
        clients.end(clients.copiers)
        checker.check_copies(clients.read_all("copier.py", COPY), records)
        stop_all(cluster)
        for topic in TOPIC, COPY:
            checker.check_replicas([node.data for node in cluster.brokers], topic, PARTITIONS)
        return log, told
    except BaseException as failure:
        if cluster is not None and not isinstance(failure, (KeyboardInterrupt, SystemExit)):
            for node in cluster.nodes:
                say(f"--- {node.name}\n{node.whole_log()[-2000:]}")
        raise
    finally:
        # Cleaning up is not interrupted.
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        if clients is not None:
            clients.close()
        if cluster is not None:
            cluster.close()
        network.close()


def options():
    parser = argparse.ArgumentParser(prog="./dev chaos", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", default=os.path.join(ROOT, "build/release/bin"), help="where the programs are")
    parser.add_argument("--minutes", type=float, default=1, help="how long faults are injected (default 1)")
    parser.add_argument("--longest", type=float, default=6, help="seconds that a fault lasts at most (default 6)")
    parser.add_argument("--disk-mb", type=int,
                        help="size of each broker's own file system (default: what the minutes fill, at least 512); 0: no full disks")
    parser.add_argument("--only", default="", metavar="FAULT,...", help="only these faults (a part of the name will do)")
    parser.add_argument("--once", action="store_true", help="inject each fault once, however long that takes")
    parser.add_argument("--seed", type=int, default=default_seed(),
                        help="chooses the faults, their order and their length, but not the timing of the processes")
    parser.add_argument("--keep", action="store_true", help="keep the folder of the run")
    arguments = parser.parse_args()
    if arguments.disk_mb is None:
        arguments.disk_mb = max(512, int(DISK_MB_A_MINUTE * arguments.minutes))
    return arguments


def test(arguments, begin_with=None, story=inject_faults, command="chaos", settings=None):
    """One run in a folder of its own, as a test of a Suite."""
    if why := machines.possible():
        raise deps.Missing(why)
    try:
        deps.python()
    except deps.Missing as missing:  # Only a machine that cannot run the test is a reason to skip it.
        raise Failed(str(missing)) from missing
    signal.signal(signal.SIGINT, signal.default_int_handler)  # an earlier run's cleanup ignored it
    exit_on_sigterm()
    arguments.bin = os.path.abspath(arguments.bin)
    machines.sweep(FOLDERS + "*")
    folder = FOLDERS + str(os.getpid())
    os.makedirs(folder)
    try:
        why = arguments.disk_mb and machines.disks_possible(folder)
        if why:
            arguments.disk_mb = 0
            say(f"chaos: no full disks: {why}")
        say(f"chaos: seed {arguments.seed}, in {folder}")
        log, told = run(arguments, folder, begin_with or arguments.bin, story, settings)
    except Exception:
        say(f"again with: ./dev {command} --seed {arguments.seed}")
        raise
    except KeyboardInterrupt:
        say("chaos: interrupted; all processes are stopped and their data is deleted")
        sys.exit(130)
    finally:
        if not arguments.keep:
            machines.remove(folder)
    say(checker.report(log, told))


def main():
    arguments = options()
    with Suite("chaos", must_run_all=False) as suite:
        suite.run("chaos: no fault loses an acknowledged record", lambda: test(arguments))
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
