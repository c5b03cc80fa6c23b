"""Gives the watched cluster a bucket, so that the dashboard and the alerts of tiered storage have real series."""

import os

from harness.deps import Missing
from harness.dev import Dev
from harness.minio import Minio
from observe.prometheus import Prometheus
from observe.screen import Screen

TOPIC = "_tiered"  # The tests of the topics' dashboard leave out names that begin with an underscore.


def start_bucket(cluster: Dev, folder: str) -> Minio | None:
    """The cluster must not have started yet. Without MinIO, it gets no bucket, so that the other tests can run."""
    home = os.path.join(folder, "bucket")
    os.mkdir(home)
    try:
        minio = Minio(home)
    except Missing:
        return None
    minio.start()
    cluster.settings |= {**minio.settings(), "remote.log.manager.task.interval.ms": "500",
                         "moldau.s3.backup.interval.ms": "1000", "moldau.s3.owner.timeout.ms": "9000"}
    return minio


def fill_topic(cluster: Dev) -> None:
    cluster.create_topic(TOPIC, 1, 3)
    cluster.run("topic", "alter", TOPIC, "-c", "remote.storage.enable=true", "-c", "moldau.remote.upload.max.ms=1000")
    cluster.run("produce", TOPIC, lines="one\ntwo\n")


def lose_bucket(minio: Minio | None, prometheus: Prometheus) -> None:
    if not minio:
        raise Missing("MinIO is not installed, so the dashboard and the alerts of tiered storage were not tested")
    board = Screen(prometheus, "tiers")
    board.expect({"Not copied yet": 0, "Brokers that may not write": 0, "Records dropped": 0})
    minio.kill()
    board.expect({"Brokers that may not write": 3})
