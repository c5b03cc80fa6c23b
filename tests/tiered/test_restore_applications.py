"""A Kafka Streams application and a Kafka Connect worker go on after a restore, as its report tells them to."""

import re
from pathlib import Path

from client.ecosystem import Program, Worker
from harness import deps, link
from harness.checks import check, equal
from harness.minio import TieredSites
from harness.node import Moldau
from harness.suite import Suite
from tiered.backups import (
    TIERED,
    await_backup,
    await_bucket,
    consume,
    lines,
    lose,
    new_node,
    reported,
    restore,
    stop_uploads,
)

JAVA_TIMEOUT = 240


def streams_is_reset(sites: TieredSites) -> None:
    class_path = deps.streams(True)

    def launch(node: Moldau) -> Program:
        folder = sites.new_folder()
        app = Program(folder, "streams", class_path, "Digits", node.bootstrap, "shop", folder, "classic", 1)
        app.launch()
        return app

    def orders(start: int, end: int) -> str:
        """They all end in the same digit, so the application's output counts them."""
        return "".join(f"person:{number}0\n" for number in range(start, end))

    minio = sites.start_minio()
    old = new_node(sites, minio)
    old.start()
    before = sites.commands(old.bootstrap)
    for topic in ("shop.orders", "shop.counts"):
        before.run("topic", "create", topic, *TIERED)
    before.run("produce", "shop.orders", "-K", ":", lines=orders(0, 100))
    app = launch(old)
    app.until("the orders are counted", JAVA_TIMEOUT, lambda: consume(before, "shop.counts") == lines(1, 101))
    app.stop(link.TIMEOUT)
    await_bucket([old])
    lose(old)

    new, after = restore(sites, minio)
    (advice,) = reported(after, kind="application", application="shop.app")
    internal = [loss["topic"] for loss in reported(after) if (loss["topic"] or "").startswith("shop.app-")]
    equal(len(internal), 2, "the internal topics in the report")
    after.run("topic", "delete", *internal, "--yes")
    (command,) = re.findall(r"`moldau (.*?)`", advice["message"])
    after.run(*command.split())
    after.run("produce", "shop.orders", "-K", ":", lines=orders(100, 120))
    app = launch(new)
    app.until("all orders are counted again", JAVA_TIMEOUT,
              lambda: consume(after, "shop.counts") == lines(1, 101) + lines(1, 121))
    app.kill()


def connect_reads_again(sites: TieredSites) -> None:
    lib, source = deps.ecosystem_lib(True), Path(sites.new_folder(), "source.txt")
    minio = sites.start_minio()
    old = new_node(sites, minio)
    old.start()
    before = sites.commands(old.bootstrap)
    before.run("topic", "create", "changes", *TIERED)
    source.write_text(lines(0, 100))
    worker = Worker(old, sites.new_folder(), "connect", lib)
    worker.launch()
    config = {"connector.class": "org.apache.kafka.connect.file.FileStreamSourceConnector", "file": str(source),
              "topic": "changes", "exactly.once.support": "required"}
    worker.until("the connector is created", JAVA_TIMEOUT, lambda: worker.ask("PUT", "/connectors/in/config", config))

    def has_read(end: int) -> bool:
        position = f'"position":{len(lines(0, end))}'
        return consume(before, "changes") == lines(0, end) and position in consume(before, "connect-offsets")

    worker.until("the first lines are read", JAVA_TIMEOUT, lambda: has_read(100))
    await_bucket([old])
    stop_uploads(before, "changes")
    with source.open("a") as file:
        file.write(lines(100, 200))
    worker.until("the other lines are read", JAVA_TIMEOUT, lambda: has_read(200))
    await_backup(old)
    worker.kill()
    lose(old)

    new, after = restore(sites, minio)
    equal(consume(after, "changes"), lines(0, 100), "the restored lines")
    check(reported(after, kind="application", topic="connect-offsets"), f"the report: {reported(after)}")
    worker = Worker(new, sites.new_folder(), "connect", lib)
    worker.launch()
    worker.until("the missing lines are read again", JAVA_TIMEOUT, lambda: "199" in consume(after, "changes"))
    worker.kill()
    equal(consume(after, "changes"), lines(0, 200), "the lines")


def run_restore_applications(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "applications: Streams builds its state again", streams_is_reset, long=True)
    sites.run(suite, "applications: a source connector reads again what is missing", connect_reads_again, long=True)
