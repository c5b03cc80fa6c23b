"""Reserves loopback ports for the rest of a test run.

A port that the kernel picks for bind(0) can become the source port of any connection before a node binds it, or while
the node restarts. So ports come from below the kernel's ephemeral range, and below 20000, from which `moldau dev`
picks its internal ports. Runs that share a machine take separate blocks. A run owns a block while it holds the
abstract Unix socket that is named after it, so the kernel releases the block when the run exits."""

import random
import socket
import threading

PORTS = range(10_000, 20_000)
BLOCK_SIZE = 50


def can_bind(port: int) -> bool:
    with socket.socket() as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
        # A child that another thread forks holds a copy of the socket for a moment. That must not block a node.
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    return True


class Allocator:
    """Gives out each port of `ports` at most once. Any thread may call it."""

    def __init__(self, ports: range, block_size: int = BLOCK_SIZE) -> None:
        self.ports, self.block_size = ports, block_size
        self.lock = threading.Lock()
        self.reservations: list[socket.socket] = []
        self.unused = range(0)

    def take(self, count: int) -> int:
        if not 0 < count <= self.block_size:
            raise ValueError(f"between 1 and {self.block_size} consecutive ports can be reserved, not {count}")
        with self.lock:
            while True:
                if len(self.unused) < count:
                    self.unused = self.reserve_block()
                ports, self.unused = self.unused[:count], self.unused[count:]
                if all(map(can_bind, ports)):
                    return ports.start

    def reserve_block(self) -> range:
        # The order is random so that a run seldom gets the ports of the one before, whose clients may still retry.
        starts = self.ports[:: self.block_size]
        for start in random.sample(starts, len(starts)):
            reservation = socket.socket(socket.AF_UNIX)
            try:
                reservation.bind(f"\0moldau-test-ports-{start}-{start + self.block_size}")
            except OSError:
                reservation.close()
                continue
            self.reservations.append(reservation)
            return range(start, start + self.block_size)
        raise RuntimeError(f"test runs have reserved all ports from {self.ports.start} to {self.ports.stop - 1}")


_allocator = Allocator(PORTS)


def free_port(count: int = 1) -> int:
    """Reserves `count` consecutive ports and returns the first."""
    return _allocator.take(count)
