"""A broker under measurement: Apache Kafka or `moldau dev`, one process with a fresh data directory on a real disk,
started, ended and killed by pid."""

import shutil
import struct

from bench import pages
from harness import node as nodes, wire
from harness.checks import equal
from harness.process import die_with_parent
from harness.wait import until


class Measured(nodes.Node):
    """A node that runs in a memory cgroup, and counts as ready when it serves clients."""

    group = None
    awaited_topic = None

    def start(self, topic=None, within=120):
        """Starts the process. Returns the seconds from there to its first answer to ApiVersions and Metadata, the
        broker in it, and the topic with a leader for each partition when one is named."""
        self.awaited_topic, self.ready_within = topic, within
        return super().start()

    def is_ready(self):
        return self.serves(self.awaited_topic)

    def pause_between_probes(self, elapsed):
        return 0.001

    def before_exec(self):
        # Whatever happens to this program, the broker does not outlive it.
        die_with_parent()
        if self.group:
            self.group.enter()

    def serves(self, topic=None):
        try:
            with wire.Connection(self, timeout=5) as connection:
                return bool(wire.api_versions(connection)) and has_leaders(wire.metadata(connection, [topic] if topic else []),
                                                                           bool(topic))
        except (OSError, wire.Closed, struct.error):
            return False

    def create_topic(self, name, partitions):
        with wire.Connection(self) as connection:
            error = wire.create_topic(connection, name, partitions)
        equal(error, 0, f"{self.name}'s answer to CreateTopics")
        until(f"{self.name}: topic {name} has leaders", 20, lambda: self.serves(name), every=0.01)

    def page_cost(self):
        return pages.probe(self.group, self.folder)

    def rss_mb(self):
        return self.memory() / 1e6

    def remove(self):
        """Ends the process at once and deletes what it left."""
        self.kill()
        shutil.rmtree(self.folder, ignore_errors=True)
        if self.group:
            self.group.remove()
            self.group = None


class Reader:
    def __init__(self, body):
        self.body, self.at = body, 0

    def read(self, form):
        value, = struct.unpack_from(form, self.body, self.at)
        self.at += struct.calcsize(form)
        return value

    def skip(self, size):
        self.at += max(size, 0)


def has_leaders(body, with_topic):
    """True if a Metadata v1 answer names a broker and, `with_topic`, a topic without errors and a leader for each of
    its partitions."""
    reader = Reader(body)
    brokers = reader.read(">i")
    for _ in range(brokers):
        reader.skip(4)                   # id
        reader.skip(reader.read(">h"))   # host
        reader.skip(4)                   # port
        reader.skip(reader.read(">h"))   # rack
    reader.skip(4)                       # controller
    topics = reader.read(">i")
    for _ in range(topics):
        if reader.read(">h"):
            return False
        reader.skip(reader.read(">h"))   # name
        reader.skip(1)                   # internal
        for _ in range(reader.read(">i")):
            error, _, leader = reader.read(">h"), reader.read(">i"), reader.read(">i")
            if error or leader < 0:
                return False
            for _ in ("replicas", "in sync"):
                reader.skip(4 * reader.read(">i"))
    return brokers > 0 and (topics > 0 or not with_topic)


class Moldau(Measured, nodes.Moldau):
    defaults = {"moldau.memory.bytes": 4 << 30}  # The cgroup is there to bound the page cache, and not the buffers.

    def __init__(self, folder, control, binary, settings=None, port=None):
        super().__init__(folder, binary, settings, port=port)
        self.group = control.group(self.name)


class Floor(Measured):
    """floor.cc: the least that a broker does for producers."""

    name = "floor"

    def __init__(self, folder, control, binary, port=None, more=()):
        super().__init__(folder, port)
        self.binary, self.group, self.more = binary, control.group(self.name), more

    def command(self):
        return [self.binary, str(self.port), self.folder, *map(str, self.more)]


class Kafka(Measured, nodes.Kafka):
    """With the JVM flags of Kafka's own start script."""

    defaults = {"group.initial.rebalance.delay.ms": "0"}
    jvm_flags = ("-Xmx1G", "-Xms1G", "-server", "-XX:InitiatingHeapOccupancyPercent=35", "-XX:MaxInlineLevel=15")

    def __init__(self, folder, control, lib, settings=None, **options):
        super().__init__(folder, lib, settings, **options)
        self.group = control.group(self.name)
