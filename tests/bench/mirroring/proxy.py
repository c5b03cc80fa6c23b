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
PIPE_SIZE = 1 << 20  # This is the largest pipe that Linux allows by default.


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


class Pipe:
    """`size` is the number of bytes in it."""

    def __init__(self) -> None:
        (self.outlet, self.inlet), self.size = os.pipe(), 0


class DelayLine:
    """Bytes wait in pipes for half a round trip, and count against the window for a whole one."""

    def __init__(self, source: int, sink: int) -> None:
        self.source, self.sink = source, sink
        # Bytes enter the last pipe and leave the first. A pipe grows when it is first full.
        self.pipes = collections.deque([Pipe()])
        self.spare: list[Pipe] = []
        self.travelling: collections.deque[tuple[float, int]] = collections.deque()
        self.unacknowledged: collections.deque[tuple[float, int]] = collections.deque()
        self.due_size, self.room = 0, WINDOW

    def step(self, round_trip: float) -> bool:
        """Waits until something can move, and moves it. Returns false when the source has closed."""
        now = time.monotonic()
        while self.travelling and self.travelling[0][0] <= now:
            self.due_size += self.travelling.popleft()[1]
        while self.unacknowledged and self.unacknowledged[0][0] <= now:
            self.room += self.unacknowledged.popleft()[1]
        waits = [queue[0][0] - now for queue in (self.travelling, self.unacknowledged) if queue]
        readable, writable, _ = select.select([self.source] if self.room else [], [self.sink] if self.due_size else [],
                                              [], min(waits, default=None))
        if writable:
            self.send()
        return not readable or self.receive(round_trip)

    def send(self) -> None:
        pipe = self.pipes[0]
        with contextlib.suppress(BlockingIOError):
            size = os.splice(pipe.outlet, self.sink, min(self.due_size, pipe.size), flags=os.SPLICE_F_NONBLOCK)
            self.due_size -= size
            pipe.size -= size
        if not pipe.size and len(self.pipes) > 1:
            self.spare.append(self.pipes.popleft())

    def receive(self, round_trip: float) -> bool:
        pipe = self.pipes[-1]
        try:
            size = os.splice(self.source, pipe.inlet, self.room, flags=os.SPLICE_F_NONBLOCK)
        except BlockingIOError:
            if fcntl.fcntl(pipe.inlet, fcntl.F_GETPIPE_SZ) < PIPE_SIZE:
                fcntl.fcntl(pipe.inlet, fcntl.F_SETPIPE_SZ, PIPE_SIZE)
            elif pipe.size:
                self.pipes.append(self.spare.pop() if self.spare else Pipe())
            return True
        now = time.monotonic()
        self.travelling.append((now + round_trip / 2, size))
        self.unacknowledged.append((now + round_trip, size))
        self.room -= size
        pipe.size += size
        return size > 0

    def close(self) -> None:
        for pipe in [*self.pipes, *self.spare]:
            os.close(pipe.outlet)
            os.close(pipe.inlet)
