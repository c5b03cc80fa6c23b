"""The raw requests to group coordinators that several tests send."""

import struct
from collections.abc import Callable

from harness.wait import retry_while
from harness.wire import Connection, array, string

OFFSET_COMMIT, FIND_COORDINATOR, INCREMENTAL_ALTER_CONFIGS, CONSUMER_GROUP_HEARTBEAT = 8, 10, 44, 68
GROUP, BROKER = b"\x20", b"\x04"  # These are types of config resources.
SET, DELETE = b"\0", b"\1"  # These are operations of IncrementalAlterConfigs.
COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR = 14, 15, 16


def when_ready(request: Callable[[], int]) -> int:
    """Repeats a request until the coordinator is ready, and returns the error code."""
    return retry_while((COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR), request)


def commit_offset(connection: Connection, group: str, topic: str, offset: int, metadata: str = "") -> int:
    """Commits an offset of partition 0, and returns the error code."""
    body = string(group) + struct.pack(">i", -1) + string("") + struct.pack(">q", -1) + array(
        [string(topic) + array([struct.pack(">iq", 0, offset) + string(metadata)])])
    return when_ready(lambda: struct.unpack(">h", connection.ask(OFFSET_COMMIT, 2, body)[-2:])[0])
