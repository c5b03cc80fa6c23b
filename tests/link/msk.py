"""A stand-in for the IAM listener of Amazon MSK. It authenticates, and passes all other requests to a broker."""

import calendar
import contextlib
import hashlib
import hmac
import json
import socket
import socketserver
import ssl
import struct
import threading
import time
import urllib.parse
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

REGION = "eu-west-1"
SASL_HANDSHAKE, API_VERSIONS, SASL_AUTHENTICATE = 17, 18, 36
SESSION_MS = 400
PARAMETERS = ["Action", "X-Amz-Algorithm", "X-Amz-Credential", "X-Amz-Date", "X-Amz-Expires", "X-Amz-Security-Token",
              "X-Amz-SignedHeaders"]


def secret_of(access_key: str) -> str:
    return f"secret/of+{access_key}"


def is_valid(message: dict[str, str]) -> bool:
    access_key, date = message["x-amz-credential"].partition("/")[0], message["x-amz-date"]
    scope = f"{date[:8]}/{REGION}/kafka-cluster/aws4_request"
    query = urllib.parse.urlencode([(name, message[name.lower()]) for name in PARAMETERS if name.lower() in message])
    request = "\n".join(["GET", "/", query, "host:127.0.0.1", "", "host", hashlib.sha256().hexdigest()])
    key = f"AWS4{secret_of(access_key)}".encode()
    text = "\n".join(["AWS4-HMAC-SHA256", date, scope, hashlib.sha256(request.encode()).hexdigest()])
    for part in (*scope.split("/"), text):
        key = hmac.digest(key, part.encode(), "sha256")
    expected = {"version": "2020_10_22", "host": "127.0.0.1", "action": "kafka-cluster:Connect",
                "x-amz-credential": f"{access_key}/{scope}", "x-amz-signature": key.hex()}
    age = time.time() - calendar.timegm(time.strptime(date, "%Y%m%dT%H%M%SZ"))
    return expected.items() <= message.items() and "user-agent" in message and abs(age) < int(message["x-amz-expires"])


def read_frame(stream: BinaryIO) -> bytes:
    return stream.read(int.from_bytes(stream.read(4)))


class Msk:
    """Each access key is a principal, and a session cannot change its principal."""

    def __init__(self, certificate: Path, broker_port: int) -> None:
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(certificate, certificate.with_suffix(".key"))
        self.broker_port = broker_port
        self.accepted: list[dict[str, str]] = []
        self.writers: set[str] = set()
        self.renewals = self.refusals = 0

    def authenticate(self, request: bytes, principal: str) -> tuple[bytes, str]:
        """Returns the response in version 2, and the session's principal."""
        message = json.loads(request[request.index(b'{"'):-1])
        access_key = message["x-amz-credential"].partition("/")[0]
        if not is_valid(message) or principal not in ("", access_key):
            self.refusals += 1
            return struct.pack(">xhB13sBqx", 58, 14, b"Access denied", 1, 0), ""
        self.accepted.append(message)
        self.renewals += bool(principal)
        answer = b'{"version":"2020_10_22","request-id":"1"}'
        return struct.pack(f">xhxB{len(answer)}sqx", 0, len(answer) + 1, answer, SESSION_MS), access_key

    def serve(self, client: socket.socket, broker: socket.socket) -> None:
        principal = ""
        with client.makefile("rb") as requests, broker.makefile("rb") as responses:
            while request := read_frame(requests):
                api = int.from_bytes(request[:2])
                if api == SASL_HANDSHAKE:
                    error = 0 if request.endswith(b"AWS_MSK_IAM") else 33
                    response = request[4:8] + struct.pack(">hih11s", error, 1, 11, b"AWS_MSK_IAM")
                elif api == SASL_AUTHENTICATE:
                    body, principal = self.authenticate(request, principal)
                    response = request[4:8] + body
                elif principal or api == API_VERSIONS:
                    if api == 0:
                        self.writers.add(principal)
                    broker.sendall(len(request).to_bytes(4) + request)
                    response = read_frame(responses)
                else:
                    return
                client.sendall(len(response).to_bytes(4) + response)

    @contextlib.contextmanager
    def listening(self, port: int) -> Iterator[None]:
        msk = self

        class Handler(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                with (contextlib.suppress(OSError), msk.tls.wrap_socket(self.request, server_side=True) as client,
                      socket.create_connection(("127.0.0.1", msk.broker_port)) as broker):
                    msk.serve(client, broker)

        class Server(socketserver.ThreadingTCPServer):
            allow_reuse_address = daemon_threads = True
            request_queue_size = 64

        with Server(("127.0.0.1", port), Handler) as server:
            threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
            try:
                yield
            finally:
                server.shutdown()
