"""A min.insync.replicas that only the brokers' files have is enforced, as in the first release."""

from cluster.recovery_cluster import run_each, stop
from harness.checks import check, equal


def brokers_minimum(site):
    cluster = site.cluster(settings={"min.insync.replicas": 3})
    cluster.create("orders")
    cluster.produce("orders", ["three"])
    # A new leader with too few replicas could not advance its high watermark, so a follower is stopped.
    leader = cluster.broker(cluster.partition("orders")["leader"])
    stays, goes = (each for each in cluster.brokers if each is not leader)
    stop([goes])
    cluster.await_in_sync("orders", [leader, stays])
    refused = cluster.attempt("produce", "orders", "--timeout", "1s", lines=["two"])
    check(refused.returncode != 0, "acks=all is acknowledged by two of three replicas")
    equal(cluster.consume("orders"), ["three"], "the committed records")
    check("min.insync.replicas is not set" in cluster.broker(1).log(), "no warning that the controllers differ")

    cluster.moldau("config", "set", "broker", "default", "min.insync.replicas=2")
    cluster.produce("orders", ["the cluster's default overrides the files"])


def run_settings(suite, binaries):
    run_each(suite, binaries, {"settings: min.insync.replicas in the brokers' files is enforced": brokers_minimum})
