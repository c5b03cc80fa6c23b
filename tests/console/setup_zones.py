"""Starts a secured broker with a rack, from which consumers with and without a zone read, for test_zones.mjs."""

import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster.test_zone_traffic import read_all
from console.browser import Browser
from gateway.stack import Secured, Stack, running
from security.secured_node import PASSWORD, SecuredNode, acl

GROUPS = ("zones",)
CLIENT_ID = "<img src=x onerror=alert(1)>&amp;"


def run(browser: Browser, stack: Stack, screenshots: Path | None) -> None:
    with SecuredNode(stack.world, {"broker.rack": "a", "group.initial.rebalance.delay.ms": "0"}) as node:
        secured = Secured(stack, node)
        node.add_users("viewer", "guest")
        node.allow(acl("viewer", "Describe", "cluster"), acl("guest", "Describe", "topic"))
        node.add_topic("clicks")
        secured.gateway.stop()
        is_over = threading.Event()

        def write_and_read() -> None:
            secured.commands.run("produce", "clicks", lines="click\n" * 1000)
            for rack, client_id in ("b", "far"), ("", CLIENT_ID):
                read_all(f"127.0.0.1:{node.ports['PLAINTEXT']}", "clicks", rack, 1000, client_id)

        def keep_traffic_recent() -> None:
            while not is_over.wait(5):
                write_and_read()

        write_and_read()
        with running(secured.new_gateway()) as gateway, ThreadPoolExecutor() as threads:
            traffic = threads.submit(keep_traffic_recent)
            try:
                browser.run_group("zones", url=gateway.url, password=PASSWORD, clientId=CLIENT_ID,
                                  screenshots=screenshots and str(screenshots))
            finally:
                is_over.set()
            traffic.result()
