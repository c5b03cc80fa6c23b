"""A TCP proxy between two ports of 127.0.0.1 that adds a round trip. It splices, so it does not copy the bytes."""

import collections
import contextlib
import fcntl
import os
import select
import socket
import threading
import time

from harness.ports import free_port

# TCP lets a sender have only a window of bytes without an acknowledgement. Linux grows its send buffer to this size.
WINDOW = 4 << 20


class Proxy:
    """`round_trip` is in seconds, and may change at any time. Nothing passes while `gate` is cleared."""

    def __init__(self, to_port: int) -> None:
        self.to_port, self.port, self.round_trip = to_port, free_port(), 0.0
        self.bootstrap = f"127.0.0.1:{self.port}"
        self.gate = threading.Event()
        self.gate.set()
        self.listener = socket.create_server(("127.0.0.1", self.port))
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            near, _ = self.listener.accept()
            threading.Thread(target=self.serve, args=(near,), daemon=True).start()

    def serve(self, near: socket.socket) -> None:
        with contextlib.suppress(ConnectionError), near, socket.create_connection(("127.0.0.1", self.to_port)) as far:
            for each in (near, far):
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                each.setblocking(False)
            back = threading.Thread(target=self.carry, args=(far, near), daemon=True)
            back.start()
            self.carry(near, far)
            back.join()

    def carry(self, source: socket.socket, sink: socket.socket) -> None:
        """Carries one direction until either end closes, and then ends the other direction too."""
        line = DelayLine(source.fileno(), sink.fileno())
        try:
            while self.gate.wait() and line.step(self.round_trip):
                pass
        except ConnectionError:
            pass
        finally:
            line.close()
            for each in (source, sink):
                with contextlib.suppress(OSError):
                    each.shutdown(socket.SHUT_RDWR)


class DelayLine:
    """Bytes wait in a pipe for half a round trip, and count against the window for a whole one."""

    def __init__(self, source: int, sink: int) -> None:
        self.source, self.sink = source, sink
        self.outlet, self.inlet = os.pipe()
        try:
            fcntl.fcntl(self.inlet, fcntl.F_SETPIPE_SZ, 4 * WINDOW)  # A pipe counts pages, also partly filled ones.
        except PermissionError:
            fcntl.fcntl(self.inlet, fcntl.F_SETPIPE_SZ, WINDOW // 4)  # Only root may have more.
        self.travelling: collections.deque[tuple[float, int]] = collections.deque()
        self.unacknowledged: collections.deque[tuple[float, int]] = collections.deque()
        self.due_size, self.room, self.is_full = 0, WINDOW, False

    def step(self, round_trip: float) -> bool:
        """Waits until something can move, and moves it. Returns false when the source has closed."""
        now = time.monotonic()
        while self.travelling and self.travelling[0][0] <= now:
            self.due_size += self.travelling.popleft()[1]
        while self.unacknowledged and self.unacknowledged[0][0] <= now:
            self.room += self.unacknowledged.popleft()[1]
        waits = [queue[0][0] - now for queue in (self.travelling, self.unacknowledged) if queue]
        readable, writable, _ = select.select([self.source] if self.room and not self.is_full else [],
                                              [self.sink] if self.due_size else [], [], min(waits, default=None))
        if writable:
            with contextlib.suppress(BlockingIOError):
                self.due_size -= os.splice(self.outlet, self.sink, self.due_size, flags=os.SPLICE_F_NONBLOCK)
                self.is_full = False
        if readable:
            try:
                size = os.splice(self.source, self.inlet, self.room, flags=os.SPLICE_F_NONBLOCK)
            except BlockingIOError:
                self.is_full = bool(self.due_size or self.travelling)
                return True
            now = time.monotonic()
            self.travelling.append((now + round_trip / 2, size))
            self.unacknowledged.append((now + round_trip, size))
            self.room -= size
            return size > 0
        return True

    def close(self) -> None:
        os.close(self.outlet)
        os.close(self.inlet)
