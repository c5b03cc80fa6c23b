"""The dashboards tell the truth. Each test builds a cluster whose state it knows exactly, lets a real Prometheus scrape
it, and compares what the panels show."""

import contextlib
import functools
import os
import shutil
import subprocess
import tempfile

from harness import releases
from harness.checks import equal
from harness.dev import Dev
from harness.wait import until, until_equal
from observe import prometheus, screen
from observe.memory_folder import memory_folder
from observe.screen import Screen

GROUPS = ("a", "b", "c", "d", "e", "f")
WITHOUT_LAG = "f734dc8"  # Beside the coordinators of this release, the total lag is unknown.
PARTITIONS = 5
WAIT = 90  # A state has this many seconds to reach Prometheus.
# Partition p of the topic `orders` holds 10 * (p + 1) records, and each group has committed offset 3 in all of them.
LAG = {str(p): 10.0 * (p + 1) - 3 for p in range(PARTITIONS)}
GROUP_LAG = sum(LAG.values())


class Scraped(Dev):
    """This is `moldau dev` with a Prometheus that scrapes it."""

    prometheus = None
    profile = ()

    def run(self, *words, **options):
        return super().run(*words, *self.profile, **options)

    def scrape(self, labelled=True):
        job = {"job_name": "nodes", "static_configs": [
            {"targets": [each["http"]], "labels": screen.labels_of(each) if labelled else {}}
            for each in self.members()]}
        if self.profile:
            job["authorization"] = {"credentials_file": os.path.join(self.data, "secrets/metrics.token")}
        self.prometheus = prometheus.Prometheus(os.path.join(self.folder, "prometheus"), [], [], "2s", [job])
        self.prometheus.start()

    def fill(self):
        self.create_topic("orders", PARTITIONS, 1)
        for partition in range(PARTITIONS):
            self.run("produce", "orders", "-p", str(partition), lines="x\n" * 10 * (partition + 1))
        for group in GROUPS:
            self.run("group", "seek", group, "--topic", "orders", "--to", "3", "--execute")

    def lag(self, selector=""):
        """Returns the lag metric, or "nan", for each group and partition."""
        return {(labels.get("group"), labels.get("partition")): value if value == value else "nan"
                for labels, value in self.prometheus.ask(f"moldau_group_lag_records{{{selector}}}")}

    def partitions_on(self, broker):
        selector = f'kafka_log_log_size{{topic="orders",node_id="{broker}"}}'
        found = until("the broker's partitions", 60, lambda: self.prometheus.ask(selector))
        return {labels["partition"] for labels, _ in found}


@contextlib.contextmanager
def running(binaries, *shape):
    with memory_folder("moldau-truth-") as folder:
        settings = {"moldau.reactors": 1, "offsets.topic.num.partitions": 10}
        dev = Scraped(folder, os.path.join(binaries, "moldau"), settings, flags=shape)
        try:
            dev.start()
            if "--secure" in shape:
                dev.profile = ("--profile", os.path.join(dev.data, "clients/moldau.properties"))
            yield dev
        finally:
            if dev.prometheus:
                dev.prometheus.stop()
            dev.kill()


def whole_lag(groups=GROUPS, unknown=()):
    return {(group, p): "nan" if p in unknown else lag for group in groups for p, lag in LAG.items()}


def five_secured_brokers(binaries):
    """With single replicas on five brokers, a coordinator holds a fifth of the partitions. Then a broker dies."""
    with running(binaries, "--brokers", "5", "--controllers", "1", "--secure", "--set",
                 "moldau.metrics.kafka.names=true") as dev:
        dev.fill()
        dev.scrape()
        groups, cluster = Screen(dev.prometheus, "groups"), Screen(dev.prometheus, "cluster")
        known = {"Total lag": GROUP_LAG * len(GROUPS), "Largest lag of a group": GROUP_LAG,
                 "Groups with unknown lag": 0, "Partitions with unknown lag": set(),
                 "Current lag": {(group, "orders", GROUP_LAG) for group in GROUPS}}
        until_equal("the lag", WAIT, dev.lag, whole_lag())
        groups.expect(known)
        lost = dev.partitions_on(4)
        dev.dev("kill", "broker", "4")
        until_equal("the lag without broker 4", WAIT, dev.lag, whole_lag(unknown=lost))
        groups.expect({"Total lag": "Unknown", "Largest lag of a group": "Unknown",
                       "Groups with unknown lag": len(GROUPS),
                       "Current lag": {(group, "orders", "Unknown") for group in GROUPS},
                       "Partitions with unknown lag": {(group, "orders", p) for group in GROUPS for p in lost}})
        cluster.expect({"Status": "Partitions offline", "Brokers down": 1, "Brokers live": 4,
                        "Offline partitions": len(lost)})
        named = {("critical", "Partitions offline", "topic orders", len(lost)),
                 ("warning", "Broker down", "broker 4", 1), ("warning", "Node cannot be scraped", "demo-broker-4", 1)}
        until_equal("problems that the table lacks", WAIT, lambda: named - cluster.shown("Problems"), set())
        dev.dev("restart", "broker", "4")
        groups.expect(known)
        cluster.expect({"Status": "Healthy", "Problems": set()})


def brokers_without_topic_acls(binaries):
    """Without node certificates a broker is a principal like any other, and needs nothing but ClusterAction."""
    with running(binaries, "--brokers", "2", "--controllers", "1", "--set", "authorizer.class.name=moldau", "--set",
                 "allow.everyone.if.no.acl.found=true") as dev:
        dev.fill()
        dev.run("acl", "deny", "ANONYMOUS", "--topic", "orders", "--operation", "All")
        until_equal("the ACL", WAIT, lambda: "orders" in dev.run("topic", "list"), False)
        dev.scrape()
        until_equal("the lag", WAIT, dev.lag, whole_lag())


def a_single_node(binaries):
    """It is scraped without any labels, and one group's name is not UTF-8."""
    with running(binaries) as dev:
        dev.fill()
        subprocess.run([dev.binary, "consume", "orders", "-o", "beginning", "-e", "--group", b"m\xfcnchen", "--brokers",
                        dev.bootstrap], stdin=subprocess.DEVNULL, capture_output=True, check=True, timeout=90)
        dev.scrape(labelled=False)
        cluster = Screen(dev.prometheus, "cluster", screen.PLAIN_VARIABLES)
        cluster.expect({"Status": "Healthy", "Problems": set(), "Active controller": 1, "Controllers down": 0,
                        "Brokers live": 1, "Brokers down": 0, "Offline partitions": 0, "Under min ISR": 0,
                        "Under-replicated": 0, "Topics": 2, "Partitions": PARTITIONS + 10})
        until_equal("the lag", WAIT, dev.lag, {**whole_lag(), **{("m\ufffdnchen", p): 0 for p in LAG}})
        asked = screen.questions("cluster", screen.PLAIN_VARIABLES)
        until_equal("panels without data", WAIT, lambda: [
            what for what, expression in asked.items()
            if "moldau_c" in expression.replace("moldau_cluster=", "") and not dev.prometheus.ask(expression)], [])
        dev.kill()
        cluster.expect({"Status": "Cluster state unknown", "Offline partitions": "Unknown", "Brokers live": "Unknown",
                        "Problems": {("unknown", "Cluster state unknown", "", 1),
                                     ("warning", "Node cannot be scraped", f"127.0.0.1:{dev.http_port}", 1)}})


def beside_a_release(commit, binaries):
    """Broker 1 is upgraded, and asks brokers of a release. `moldau dev` starts the programs beside itself."""
    old = releases.programs_of(commit)
    with tempfile.TemporaryDirectory(prefix="moldau-programs-") as mixed:
        shutil.copy(os.path.join(old, "moldau"), mixed)
        for name in "moldau-broker", "moldau-controller":
            os.symlink(os.path.join(old, name), os.path.join(mixed, name))
        with running(mixed, "--brokers", "3", "--controllers", "1") as dev:
            dev.fill()
            os.remove(os.path.join(mixed, "moldau-broker"))
            os.symlink(os.path.abspath(os.path.join(binaries, "moldau-broker")), os.path.join(mixed, "moldau-broker"))
            dev.dev("restart", "broker", "1")
            dev.scrape()
            until("broker 1 coordinates groups", 90, lambda: dev.lag('node_id="1"'))

            def wrong():
                lag = dev.lag('node_id="1"')
                return lag if not lag or lag != whole_lag({group for group, _ in lag}) else None
            until_equal("the lag at the upgraded broker", WAIT, wrong, None)
            if commit == WITHOUT_LAG:
                equal(Screen(dev.prometheus, "groups").shown("Total lag"), "Unknown", "the total beside that release")
            else:
                until_equal("the lag at all brokers", WAIT, dev.lag, whole_lag(GROUPS))
            dev.dev("kill", "broker", "3")
            Screen(dev.prometheus, "cluster").expect({"Status": "Partitions offline", "Brokers down": 1})


def tests():
    found = {"lag is complete on five secured brokers, and unknown when one dies": five_secured_brokers,
             "lag needs no topic ACLs": brokers_without_topic_acls, "a single node shows its state": a_single_node}
    for commit in WITHOUT_LAG, releases.LAST:
        if os.path.exists(os.path.join(releases.STORED, commit + ".tar.zst")):
            found[f"lag is complete beside release {commit}"] = functools.partial(beside_a_release, commit)
    return found
