"""Divides the loopback traffic of a network namespace into zones, and has the kernel count what crosses them.

A process gets a group ID that stands for its zone and role. Both ends of a connection add theirs to the connection's
mark, so a mark with two zones is a connection between zones. The bucket and the benchmark itself are in no zone."""

import ctypes
import itertools
import json
import os
from collections.abc import Callable

from harness.checks import check
from harness.process import Process, run

ZONES = {"a": 1, "b": 2, "c": 4}
ROLES = {"producers": 8, "consumers": 16, "nodes": 0}
GROUP_ID_BASE = 61000
CLONE_NEWNET = 0x40000000


def enter_new_namespace() -> None:
    """From now on, this thread and the programs that it starts reach only each other. The namespace ends with them."""
    libc = ctypes.CDLL(None, use_errno=True)
    check(libc.unshare(CLONE_NEWNET) == 0, f"a network namespace cannot be made: {os.strerror(ctypes.get_errno())}")
    run(["ip", "link", "set", "lo", "up"])
    marks = [zone | role for zone in ZONES.values() for role in ROLES.values()]
    rules = [f"meta skgid {GROUP_ID_BASE + mark} ct mark set ct mark | {mark}" for mark in marks]
    rules += [f"ct mark {one | other | role} counter name {name}" for name, role in ROLES.items()
              for one, other in itertools.combinations(ZONES.values(), 2)]
    run(["nft", "-f", "-"], stdin="\n".join([
        "table inet zones {", *(f"counter {name} {{ }}" for name in ROLES),
        "chain sent {", "type filter hook output priority 0", *rules, "}", "}", ""]))


def place(process: Process, zone: str, role: str = "nodes") -> None:
    """Puts a process into a zone from its next start on."""
    then: Callable[[], None] = process.before_exec or (lambda: None)

    def before_exec() -> None:
        os.setgid(GROUP_ID_BASE + (ZONES[zone] | ROLES[role]))
        then()

    process.before_exec = before_exec


def bytes_between_zones() -> dict[str, int]:
    """Returns the size of all IP packets so far, in both directions, by the role of whoever talked to a node."""
    listed = json.loads(run(["nft", "--json", "list", "counters"]).out)["nftables"]
    return {each["counter"]["name"]: each["counter"]["bytes"] for each in listed if "counter" in each}
