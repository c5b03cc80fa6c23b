"""A proxy in front of a local S3 server without TLS, which delays and refuses requests and loses their answers.

It is a process of its own and moves bodies with splice(2), so that benchmarks can use it."""

import collections
import contextlib
import dataclasses
import http.client
import json
import os
import random
import socket
import sys
import threading
import time
from collections.abc import Sequence
from typing import Any

from harness.ports import free_port
from harness.process import Process
from harness.tree import ROOT

CONTROL_PATH = "/_faults"  # No bucket can have this name.
SLOW_DOWN = b"<Error><Code>SlowDown</Code><Message>The proxy refused the request.</Message></Error>"
DENIED = b"<Error><Code>AccessDenied</Code><Message>Access Denied.</Message></Error>"
MISSING = b"<Error><Code>NoSuchKey</Code><Message>The proxy has hidden the object.</Message></Error>"
ANSWERS = {"refused": ("503 Slow Down", SLOW_DOWN), "denied": ("403 Forbidden", DENIED),
           "missing": ("404 Not Found", MISSING)}


@dataclasses.dataclass
class Faults:
    """The fractions are between 0 and 1."""

    delay: float = 0  # These seconds pass before each request is forwarded.
    refused: float = 0  # This fraction gets the status 503, and is not forwarded.
    lost: float = 0  # This fraction takes effect, but the connection closes instead of an answer.
    cut: float = 0  # For this fraction, the connection closes in the middle of the response's body.
    damaged: float = 0  # For this fraction, the first byte of the request's body is changed.
    garbled: float = 0  # For this fraction of requests without a body, the first byte of the response's is changed.
    missing: float = 0  # This fraction gets the status 404, and is not forwarded.
    only: str = ""  # Faults apply only to requests whose line, as in "PUT /bucket/key?query", contains this.
    times: int = -1  # Faults other than the delay end after so many, unless this is negative.
    denied: Sequence[str] = ()  # These methods, as `counts` names them, get the status 403, as from a policy.


class FaultProxy(Process):
    name = "S3 proxy"

    def __init__(self, folder: str, server_port: int) -> None:
        super().__init__(os.path.join(folder, "s3-proxy.log"))
        self.port, self.server_port = free_port(), server_port
        self.endpoint = f"http://127.0.0.1:{self.port}"
        self.environment["PYTHONPATH"] = str(ROOT / "tests")

    def command(self) -> list[str]:
        return [sys.executable, "-m", "harness.s3_proxy", str(self.port), str(self.server_port)]

    def is_ready(self) -> bool:
        with contextlib.suppress(OSError):
            self.counts()
            return True
        return False

    def set(self, **faults: Any) -> None:
        """Replaces all faults by the given fields of `Faults`. Without arguments, it ends them."""
        self.control(json.dumps(dataclasses.asdict(Faults(**faults))))

    def counts(self) -> collections.Counter[str]:
        """Returns how often each method (a listing is LIST) and each fault has occurred since the start."""
        return collections.Counter(self.control(""))

    def control(self, body: str) -> Any:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=90)) as connection:
            connection.request("POST", CONTROL_PATH, body)
            return json.load(connection.getresponse())


class Peer:
    """One side of a proxied connection. Its methods raise OSError when the connection ends."""

    def __init__(self, connection: socket.socket) -> None:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket, self.unread = connection, b""

    def fill(self) -> None:
        if not (more := self.socket.recv(16384)):
            raise ConnectionError
        self.unread += more

    def read_until(self, end: bytes) -> bytes:
        while end not in self.unread:
            self.fill()
        return self.read(self.unread.index(end) + len(end))

    def read(self, size: int) -> bytes:
        while len(self.unread) < size:
            self.fill()
        data, self.unread = self.unread[:size], self.unread[size:]
        return data

    def forward(self, size: int, to: int) -> None:
        """Moves the next bytes to the descriptor `to`."""
        buffered = self.read(min(size, len(self.unread)))
        size -= len(buffered)
        while buffered:
            buffered = buffered[os.write(to, buffered):]
        if not size:
            return
        out, into = os.pipe()
        try:
            while size:
                if not (piped := os.splice(self.socket.fileno(), into, min(size, 1 << 20))):
                    raise ConnectionError
                size -= piped
                while piped:
                    piped -= os.splice(out, to, piped)
        finally:
            os.close(out)
            os.close(into)


def header(head: bytes, name: bytes) -> bytes:
    return head.lower().partition(b"\r\n" + name + b":")[2].partition(b"\r\n")[0].strip()


def response(status: str, body: bytes) -> bytes:
    return f"HTTP/1.1 {status}\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body


class Relay:
    """The proxy's process, with a thread for each connection."""

    def __init__(self, server_port: int) -> None:
        self.server_port, self.faults, self.random = server_port, Faults(), random.Random(1)
        self.counts: collections.Counter[str] = collections.Counter()
        self.lock = threading.Lock()

    def serve(self, connection: socket.socket) -> None:
        with connection, socket.socket() as upstream, contextlib.suppress(OSError):
            client, server, is_connected = Peer(connection), Peer(upstream), False
            while True:
                head = client.read_until(b"\r\n\r\n")
                size = int(header(head, b"content-length") or 0)
                if head.split()[1] == CONTROL_PATH.encode():
                    connection.sendall(response("200 OK", self.control(client.read(size))))
                    continue
                if not is_connected:
                    upstream.connect(("127.0.0.1", self.server_port))
                    is_connected = True
                self.relay(head, size, client, server)

    def control(self, body: bytes) -> bytes:
        with self.lock:
            if body:
                self.faults = Faults(**json.loads(body))
            return json.dumps(self.counts).encode()

    def choose(self, line: str, has_body: bool) -> tuple[float, str]:
        """Returns the delay and the name of the fault for a request."""
        with self.lock:
            faults = self.faults
            method = "LIST" if "list-type=" in line else line.split()[0]
            self.counts[method] += 1
            if faults.only not in line:
                return 0, ""
            if method in faults.denied:
                return 0, "denied"
            for name in ("refused", "lost", "cut", "damaged" if has_body else "garbled", "missing"):
                if faults.times and self.random.random() < getattr(faults, name):
                    faults.times -= 1
                    self.counts[name] += 1
                    return faults.delay, name
            return faults.delay, ""

    def relay(self, head: bytes, size: int, client: Peer, server: Peer) -> None:
        delay, fault = self.choose(head.partition(b"\r\n")[0].decode(), size > 0)
        time.sleep(delay)
        if fault in ANSWERS:
            with open(os.devnull, "wb") as nowhere:
                client.forward(size, nowhere.fileno())
            client.socket.sendall(response(*ANSWERS[fault]))
            return
        if fault == "damaged":
            head, size = head + bytes([client.read(1)[0] ^ 1]), size - 1
        server.socket.sendall(head)
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):  # The server may have answered early.
            client.forward(size, server.socket.fileno())
        answer = server.read_until(b"\r\n\r\n")
        if fault == "lost":
            raise ConnectionError
        size = 0 if head.startswith(b"HEAD") else int(header(answer, b"content-length") or 0)
        if fault == "garbled" and size:
            client.socket.sendall(answer + bytes([server.read(1)[0] ^ 1]))
            size -= 1
        else:
            client.socket.sendall(answer)
        server.forward(size // 2 if fault == "cut" else size, client.socket.fileno())
        if fault == "cut":
            raise ConnectionError
        while header(answer, b"transfer-encoding") == b"chunked":
            line = server.read_until(b"\r\n")
            client.socket.sendall(line + server.read(int(line, 16) + 2))
            if int(line, 16) == 0:
                break
        if header(answer, b"connection") == b"close":
            raise ConnectionError


def main() -> None:
    relay = Relay(int(sys.argv[2]))
    with socket.create_server(("127.0.0.1", int(sys.argv[1])), backlog=512) as listener:
        while True:
            threading.Thread(target=relay.serve, args=(listener.accept()[0],), daemon=True).start()


if __name__ == "__main__":
    main()
