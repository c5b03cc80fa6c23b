"""Steps that several tests of links take."""

import functools
from collections.abc import Callable, Iterable
from typing import Any

from harness.checks import Failed, check, equal
from harness.link import TIMEOUT, Link, Sites, batches, end_offsets
from harness.process import start_together
from harness.suite import Suite
from harness.wait import until
from link.clients import abandon_clients

ACLS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS"}


def run_tests(suite: Suite, sites: Sites, tests: dict[str, Callable[[Sites], object]], long: bool = False) -> None:
    for name, test in tests.items():
        sites.run(suite, name, test, long)
        abandon_clients()


def two_nodes(sites: Sites) -> Any:
    """Returns a source and a target, which are running."""
    nodes = sites.new_moldau(), sites.new_moldau()
    start_together(nodes)
    return nodes


def create_topic(sites: Sites, bootstrap: str, name: str, partitions: int, *configs: str, replicas: int = 1) -> None:
    """Returns when every partition has a leader that answers."""
    sites.commands(bootstrap).run("topic", "create", name, "-p", str(partitions), "-r", str(replicas),
                                  *(word for config in configs for word in ("-c", config)))
    until(f"the leaders of {name}", TIMEOUT, lambda: end_offsets(bootstrap, name), every=0.02, retry_on=(Failed,))


def mirror_all(sites: Sites, source: str, target: str, *options: str, name: str = "dr") -> Link:
    link = sites.link(target, name)
    link.run("create", "--source", source, "--topics", "*", "--groups", "*", *options)
    return link


def problems(link: Link) -> dict[str, str]:
    """Returns the problem of each partition that has one, by names such as `orders-0`."""
    return {f"{topic['name']}-{each['partition']}": each["problem"]
            for topic in link.json("status", code=None)["topics"] for each in topic["partitions"] if each["problem"]}


def await_problems(link: Link, wanted: dict[str, str]) -> None:
    def has_them() -> bool:
        equal(problems(link), wanted, "the problems")
        return True

    link.until("the status names the problems", has_them)


def states(link: Link) -> dict[str, str]:
    return {topic["name"]: topic["state"] for topic in link.json("status", code=None)["topics"]}


def await_caught_up(link: Link) -> None:
    link.run("status", "--wait", "--max-wait", f"{TIMEOUT}s")


def await_verified(link: Link) -> Any:
    return link.until("verify finds no difference", functools.partial(link.json, "verify"))


def check_prefix(source: str, target: str, topics: Iterable[str]) -> None:
    """The promoted topics begin with all batches of the source, byte for byte."""
    for topic in topics:
        for partition in range(len(end_offsets(source, topic))):
            theirs, ours = batches(source, topic, partition), batches(target, topic, partition)
            check(theirs, f"the test has written nothing to {topic}-{partition}")
            check(len(ours) >= len(theirs), f"{topic}-{partition} has {len(ours)} of {len(theirs)} batches")
            for their, our in zip(theirs, ours, strict=False):
                check(their == our, f"{topic}-{partition} has the batch {our[:5]} where the source has {their[:5]}")
