"""Gives the watched cluster a link, so that the links' dashboard and alerts have real series."""

import os

from harness.dev import Dev
from observe.prometheus import Prometheus
from observe.screen import Screen

TOPIC = "_mirrored"  # The tests of the topics' dashboard leave out names that begin with an underscore.


def start_link(target: Dev, folder: str) -> Dev:
    """Starts a source of one process, links the target to it, and returns the source."""
    home = os.path.join(folder, "source")
    os.mkdir(home)
    source = Dev(home, target.binary)
    source.start()
    source.create_topic(TOPIC, 2, 1)
    source.run("produce", TOPIC, lines="one\ntwo\n")
    target.run("link", "create", "old", "--source", source.bootstrap, "--topics", TOPIC, "--groups", "*")
    return source


def lose_source(source: Dev, prometheus: Prometheus) -> None:
    board = Screen(prometheus, "links")
    board.expect({"Mirrors": 1, "Promoted topics": 0, "Stopped partitions": 0, "Errors": 0, "Paused links": 0})
    source.kill()
    board.expect({"Mirrors": 1, "Stopped partitions": 2})
