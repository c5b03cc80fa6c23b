"""Apache Kafka's own clients during a migration. Only they validate their position by the leader epoch."""

import os
import subprocess
from pathlib import Path

from harness import deps
from harness.checks import check, equal
from harness.link import TIMEOUT, Sites, batches, end_offsets
from harness.process import spawn
from harness.suite import Suite
from link.clients import Client, Record, check_exactly_once, check_in_order, committed, read_all, write
from link.steps import await_caught_up, check_prefix, create_topic, mirror_all, run_tests


class Java(Client):
    """Runs java/Mover.java."""

    def __init__(self, sites: Sites, mode: str, name: str, bootstrap: str, topic: str, *settings: str) -> None:
        super().__init__(name)
        class_path = deps.compiled(deps.kafka_lib(True), "link-java", str(Path(__file__).parent / "java"))
        self.log = Path(sites.new_folder(), "client.log")
        with open(self.log, "w") as log:
            self.process = spawn(
                ["java", "-Xmx128M", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", class_path,
                 "-Dlog4j2.configurationFile=" + os.path.join(deps.CLIENTS, "kafka/log4j2.yaml"), "Mover", mode, name,
                 topic, f"bootstrap.servers={bootstrap}", *settings],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)

    def loop(self) -> None:
        for line in self.process.stdout:
            topic, partition, offset, key, value = line.split()
            self.records.append(Record(topic.decode(), int(partition), int(offset), key, value))
        if self.process.wait(TIMEOUT):
            self.errors.append(self.log.read_text()[-2000:])

    def stop(self) -> list[Record]:
        self.process.stdin.close()
        return super().stop()


def consumer(sites: Sites, bootstrap: str, protocol: str, reset: str) -> Java:
    return Java(sites, "consume", f"the {protocol} group", bootstrap, "orders", f"group.id={protocol}",
                f"group.protocol={protocol}", f"auto.offset.reset={reset}", "isolation.level=read_committed").start()


def move_java_clients(sites: Sites) -> None:
    kafka, cluster = sites.new_kafka(), sites.new_cluster(settings={"default.replication.factor": 3})
    kafka.launch()
    cluster.start()
    kafka.await_ready()
    source, target = kafka.bootstrap, cluster.bootstrap
    create_topic(sites, source, "orders", 3)
    create_topic(sites, source, "payments", 2)
    written = write(source, ["orders"], 100, "first")
    kafka.restart()
    written += write(source, ["orders"], 100, "second")
    check(batches(source, "orders", 0)[-1].leader_epoch > 0, "the restart has not raised the source's leader epoch")
    read = {protocol: consumer(sites, source, protocol, "earliest").stop_after(200)
            for protocol in ("classic", "consumer")}
    written += write(source, ["orders"], 100, "third")

    link = mirror_all(sites, source, target, "--forward-writes")
    await_caught_up(link)
    for protocol in read:
        offsets = committed(source, protocol, "orders")
        check(all(epoch for _, epoch in offsets), f"the offsets {offsets} have no leader epochs")
        equal(committed(target, protocol, "orders"), offsets, f"the offsets and epochs of the group {protocol}")

    # One group reads from the mirror through the promotion, and the other moves afterwards.
    early = consumer(sites, target, "classic", "none")
    producer = Java(sites, "produce", "forwarded", target, "orders").start()
    transactor = Java(sites, "transact", "waiting", target, "payments", "transactional.id=billing",
                      "max.block.ms=300000", "delivery.timeout.ms=300000", "transaction.timeout.ms=300000").start()
    producer.await_more(100)
    early.await_more(100)
    link.until("the transactional producer retries", lambda: "retrying" in transactor.log.read_text())
    equal([transactor.records, transactor.errors, end_offsets(source, "payments")], [[], [], [0, 0]],
          "the transactional producer's results before the promotion")
    link.run("promote", "--yes")
    late = consumer(sites, target, "consumer", "none")
    producer.await_more(100)
    transactor.await_more(40)
    written += producer.stop()
    check_in_order(producer)
    for protocol, reader in (("classic", early), ("consumer", late)):
        check_exactly_once(read[protocol] + reader.stop_after(len(written) - 200), written, reader.name)
    paid = transactor.stop()
    link.until("the last transaction is visible", lambda: len(read_all(target, ["payments"])) >= len(paid))
    check_exactly_once(read_all(target, ["payments"]), paid, "a consumer")
    check_prefix(source, target, ["orders"])
    cluster.stop_cleanly()


def run_java(suite: Suite, sites: Sites) -> None:
    run_tests(suite, sites, {"java: producers and consumers move from Apache Kafka": move_java_clients}, long=True)
