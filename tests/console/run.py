#!/usr/bin/env python3
"""Tests the web console in headless Chromium, against real brokers and gateways.

This script runs the processes. The tests are in the modules test_NAME.mjs, which browser.mjs runs one at a time.
A module setup_NAME.py starts the processes for the groups of tests in its GROUPS, and runs these in its run()."""

import argparse
import functools
import importlib
import signal
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from console import sample, traffic
from console.browser import HERE, Browser
from gateway import statuses
from gateway.stack import Stack, running
from gateway.test_connect import real_worker
from harness.cluster import Cluster, Commands
from harness.gateway import Gateway
from harness.minio import Minio
from harness.node import Settings
from harness.suite import Suite
from harness.wait import until
from security.secured_node import PASSWORD, acl

MARKUP = """<img src=x onerror=alert(1)><script>alert(2)</script>"'&amp;/?#%41"""
SETTINGS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "log.retention.check.interval.ms": "86400000",  # Some tests write records with old timestamps.
            "super.users": "User:ANONYMOUS", "moldau.reactors": "1"}


def start_shop(stack: Stack, gateway_settings: Settings | None = None) -> tuple[Cluster, Gateway]:
    cluster = Cluster(stack.new_folder(), stack.binaries, settings=SETTINGS)
    for broker, rack in zip(cluster.brokers, ("zone-a", "zone-b", "zone-c"), strict=True):
        broker.settings["broker.rack"] = rack
    cluster.start()
    gateway = stack.new_gateway(cluster.bootstrap, gateway_settings)
    gateway.start()
    sample.fill_shop(gateway, cluster.brokers)
    until("a healthy cluster", 60, lambda: gateway.call("GET", "/console/api/overview")["healthy"])
    return cluster, gateway


def test_links(browser: Browser, stack: Stack, cluster: Cluster, gateway: Gateway, screenshots: Path | None) -> None:
    node = stack.new_node()
    node.start()
    source, shop = (Commands(str(stack.binaries), each.bootstrap) for each in (node, cluster))
    source.run("topic", "create", "invoices", "retired", "orders")
    source.run("group", "seek", MARKUP, "--topic", "invoices", "--to", "0", "--execute")
    shop.run("link", "create", "old", "--source", node.bootstrap, "--topics", "*", "--groups", "*")
    page = functools.partial(gateway.call, "GET", "/console/api/links/old")
    until("a link that has caught up", 60, lambda: page()["caught_up"] and page()["groups"])
    source.run("topic", "delete", "retired", "--yes")
    until("the link's problem", 60, lambda: [each["problem"] for each in page()["problems"]] == ["deleted"])
    browser.run_group("links", url=gateway.url, markup=MARKUP, screenshots=screenshots and str(screenshots))
    node.kill()


def test_shop(browser: Browser, stack: Stack, screenshots: Path | None) -> None:
    cluster, gateway = start_shop(stack)
    browser.run_group("pages", url=gateway.url, screenshots=screenshots and str(screenshots))
    if browser.wants("read-only"):
        with running(stack.new_gateway(cluster.bootstrap, {"console.read.only": "true"})) as read_only:
            browser.run_group("read-only", url=read_only.url)
    for topic, group, offset in (("timed", "rewound", 3), ("markup", MARKUP, 0)):
        gateway.call("POST", "/console/api/topics", {"name": topic, "partitions": 1}, status=201)
        sample.commit(cluster.brokers, group, topic, [offset])
    for group in ("topics", "records", "groups", "schemas", "security", "keyboard", "markup"):
        browser.run_group(group, url=gateway.url, markup=MARKUP)
    if browser.wants("links"):
        test_links(browser, stack, cluster, gateway, screenshots)
    if browser.wants("degraded"):
        gateway.call("POST", "/console/api/topics", {"name": "stranded", "replication_factor": 1}, status=201)
        gateway.call("POST", "/console/api/reassignments",
                     {"partitions": [{"topic": "stranded", "partition": 0, "replicas": [1]}]})
        until("the end of all moves", 60, lambda: not gateway.call("GET", "/console/api/reassignments")["total"])
        cluster.broker(3).stop()
        until("an unhealthy cluster", 60, lambda: gateway.call("GET", "/console/api/overview")["healthy"] is False)
        browser.run_group("degraded", url=gateway.url, screenshots=screenshots and str(screenshots))
    for process in (gateway, *cluster.members()):
        process.kill()


def test_short(browser: Browser, stack: Stack) -> None:
    cluster, gateway = start_shop(stack)
    browser.run_group("short", url=gateway.url)
    for process in (gateway, *cluster.members()):
        process.kill()


def test_secured(browser: Browser, stack: Stack, screenshots: Path | None) -> None:
    secured = stack.secured
    for topic in ("public", "private"):
        secured.commands.run("topic", "create", topic)
    secured.node.add_users("bob")
    secured.node.allow(acl("bob", "Read", "topic", "public"))
    browser.run_group("secured", url=secured.gateway.url, password=PASSWORD, token=stack.world.signer.token("alice"),
                      screenshots=screenshots and str(screenshots))


def test_connect(browser: Browser, stack: Stack, screenshots: Path | None) -> None:
    node = stack.new_node()
    node.start()
    with running(stack.new_gateway(node.bootstrap)) as gateway:
        sample.fill_connect(gateway, node, MARKUP)
        browser.run_group("connect", url=gateway.url, markup=MARKUP, secret=statuses.SECRET,
                          screenshots=screenshots and str(screenshots))
    node.kill()


def test_queues(browser: Browser, stack: Stack, screenshots: Path | None) -> None:
    node = stack.new_node(sample.PATIENT_GROUPS)
    node.start()
    with running(stack.new_gateway(node.bootstrap)) as gateway:
        sample.fill_queue(Commands(str(stack.binaries), node.bootstrap))
        sample.join_streams_group(node)
        browser.run_group("queues", url=gateway.url, screenshots=screenshots and str(screenshots))
    node.kill()


def test_tiers(browser: Browser, stack: Stack, screenshots: Path | None) -> None:
    minio = Minio(stack.new_folder(), "old-records")
    minio.start()
    node = stack.new_node({**minio.settings(), "remote.log.manager.task.interval.ms": "100"})
    node.start()
    commands = Commands(str(stack.binaries), node.bootstrap)
    commands.run("topic", "create", "events", "-c", "remote.storage.enable=true",
                 "-c", "moldau.remote.upload.max.ms=1000")
    with running(stack.new_gateway(node.bootstrap)) as gateway:
        def tiers() -> Any:
            return gateway.call("GET", "/console/api/topics/events/partitions")["items"][0].get("tiers", {})
        commands.run("produce", "events", lines="one\ntwo\n")
        until("the upload", 60, lambda: tiers().get("copied_offset") == 2)
        minio.kill()
        commands.run("produce", "events", lines="three\n")
        until("the error", 60, lambda: tiers().get("error"))
        browser.run_group("tiers", url=gateway.url, bucket=minio.bucket, screenshots=screenshots and str(screenshots))
    node.kill()


def test_worker(browser: Browser, stack: Stack, screenshots: Path | None) -> None:
    with real_worker(stack) as (worker, gateway):
        visit = functools.partial(browser.run, "worker", url=gateway.url, screenshots=screenshots and str(screenshots))
        visit("alive", address=f"127.0.0.1:{worker.port}", secret=statuses.SECRET)
        worker.kill()
        until("a group without workers", 60,
              lambda: [each["workers"] for each in gateway.call("GET", "/console/api/connect")["items"]] == [0])
        visit("killed")


def test_large(browser: Browser, stack: Stack) -> None:
    sample.fill_large(stack.node, topic_count=5000, group_count=10_000)
    browser.run_group("large", url=stack.gateway.url)


def take_picture(browser: Browser, stack: Stack, file: Path) -> None:
    """The gateway samples every second, so two minutes of traffic fill its charts."""
    cluster, gateway = start_shop(stack, {"console.charts.interval.ms": "1000", "console.cluster.name": "shop-eu",
                                          "console.cluster.color": "teal"})
    with traffic.shop_traffic(gateway, cluster.brokers):
        began_ms = (time.time() + 2) * 1000
        until("full charts", 600, lambda: gateway.call("GET", "/console/api/overview/chart")["times"][0] > began_ms,
              every=1)
        browser.run("manual", "picture", url=gateway.url, file=str(file))


def test_long(browser: Browser, stack: Stack, screenshots: Path | None) -> None:
    apart = {"manual", "short", "secured", "large", "connect", "worker", "queues", "tiers"}
    for path in sorted(HERE.glob("setup_*.py")):
        setup = importlib.import_module(f"console.{path.stem}")
        apart.update(setup.GROUPS)
        if browser.wants(*setup.GROUPS):
            setup.run(browser, stack, screenshots)
    if browser.wants(*set(browser.tests) - apart):
        test_shop(browser, stack, screenshots)
    if browser.wants("secured"):
        test_secured(browser, stack, screenshots)
    if browser.wants("queues"):
        test_queues(browser, stack, screenshots)
    if browser.wants("tiers"):
        test_tiers(browser, stack, screenshots)
    if browser.wants("connect"):
        test_connect(browser, stack, screenshots)
    browser.suite.run("connect: a real worker, alive and killed", lambda: test_worker(browser, stack, screenshots))
    if browser.wants("large"):
        test_large(browser, stack)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binaries", type=Path, default=Path("build/release/bin"))
    parser.add_argument("--only", default="", help="Of all tests, run those whose names contain one of these words.")
    parser.add_argument("--long", action="store_true", help="Run all tests, and not only a tour of the main pages.")
    parser.add_argument("--screenshots", type=Path, help="Run all tests, and save each page's picture in this folder.")
    parser.add_argument("--picture", type=Path, help="Run no tests, but save the manual's picture in this file.")
    parser.add_argument("--serve", action="store_true", help="Run no tests, but serve the sample shop until Ctrl-C.")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="moldau-console-") as folder, Suite("console", arguments.only) as suite:
        stack = Stack(Path(folder), arguments.binaries.resolve(), is_kafka=False, long=True)
        if arguments.serve:
            print(f"{start_shop(stack)[1].url}/console/", flush=True)
            signal.pause()
        browser = Browser(suite)
        with stack.cleanups:
            stack.cleanups.callback(browser.close)
            if arguments.picture:
                take_picture(browser, stack, arguments.picture)
                return 0
            if browser.wants("short"):
                test_short(browser, stack)
            if arguments.long or arguments.only or arguments.screenshots:
                test_long(browser, stack, arguments.screenshots)
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
