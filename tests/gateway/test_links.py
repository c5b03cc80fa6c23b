"""The console's API for cluster links, compared with the command line."""

import json
from typing import Any

from gateway.stack import Stack, running
from gateway.test_admin import API, WITHIN, column, refused, whole
from harness.checks import check, equal
from harness.cluster import Commands
from harness.gateway import HttpClient
from harness.process import start_together
from harness.suite import Suite
from harness.wait import until, until_equal


def without_links(stack: Stack) -> None:
    page = whole(stack.gateway, "/links")
    equal((page["items"], page["supported"]), ([], not stack.is_kafka), "the links, and whether there can be any")
    for path in ("/links/missing", "/links/missing/topics"):
        refused(stack.gateway, "GET", path, None, 404, "missing")


def problems(gateway: HttpClient) -> list[tuple[Any, ...]]:
    found = gateway.call("GET", f"{API}/links/old")["problems"]
    return [(each["topic"], each["partition"], each["problem"], each["command"]) for each in found]


def shows_a_link(stack: Stack) -> None:
    nodes = [stack.new_node(), stack.new_node()]
    try:
        start_together(nodes)
        source, target = (Commands(str(stack.binaries), node.bootstrap) for node in nodes)
        source.run("topic", "create", "kept", "lost", "taken")
        source.run("produce", "kept", lines="a\nb\n")
        source.run("group", "seek", "billing", "--topic", "kept", "--to", "1", "--execute")
        target.run("topic", "create", "taken")
        target.run("link", "create", "old", "--source", nodes[0].bootstrap, "--topics", "*", "--groups", "*")
        with running(stack.new_gateway(nodes[1].bootstrap)) as gateway:
            until_equal("the link's state", WITHIN, lambda: column(whole(gateway, "/links"), "state"), ["caught-up"])
            link = until("the group", WITHIN, lambda: (page := whole(gateway, "/links/old"))["groups"] and page)
            equal(link["settings"], json.loads(target.run("link", "list", "--json"))[0]["settings"], "the settings")
            equal([group["name"] for group in link["groups"]], ["billing"], "the groups")
            check(("topic", "taken") in [(each["kind"], each["name"]) for each in link["skipped"]], link["skipped"])
            page = whole(gateway, "/links/old/topics?order=desc&limit=1")
            equal((page["total"], column(page, "name"), column(page, "state")), (2, ["lost"], ["mirroring"]), "a page")
            equal(column(whole(gateway, "/links/old/topics?search=KE&sort=lag"), "name"), ["kept"], "the search")
            source.run("topic", "delete", "lost", "--yes")
            until_equal("the problems", WITHIN, lambda: problems(gateway),
                        [("lost", 0, "deleted", "moldau link failover old --topics lost")])
            equal(column(whole(gateway, "/links"), "state"), ["problem"], "the link's state")
    finally:
        for node in nodes:
            node.kill()


def run_links(suite: Suite, stack: Stack) -> None:
    suite.run("links: a cluster without links", lambda: without_links(stack))
    if stack.long and not stack.is_kafka:
        suite.run("links: shows a link and its problem", lambda: shows_a_link(stack))
