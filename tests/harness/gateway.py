"""`moldau-gateway` as a process, and a small HTTP client for it."""

import base64
import http.client
import json
import os
import ssl
from collections.abc import Mapping
from pathlib import Path
from typing import Any, NamedTuple

from harness.checks import equal
from harness.node import Settings
from harness.ports import free_port
from harness.process import Process
from harness.sanitizer import scaled

Headers = Mapping[str, str]


class Reply(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def text(self) -> str:
        return self.body.decode(errors="replace")

    def json(self) -> Any:
        return json.loads(self.body)


def basic(user: str, password: str) -> dict[str, str]:
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


class HttpClient:
    """Sends each request to 127.0.0.1 on a new connection. `ca` is the file of a CA, and turns TLS on."""

    def __init__(self, port: int, headers: Headers | None = None, ca: str | None = None) -> None:
        self.port, self.headers, self.ca = port, dict(headers or {}), ca

    @property
    def url(self) -> str:
        return f"{'https' if self.ca else 'http'}://127.0.0.1:{self.port}"

    def with_headers(self, headers: Headers) -> "HttpClient":
        """Returns a client that adds the headers to every request, such as those of `basic`."""
        return HttpClient(self.port, {**self.headers, **headers}, self.ca)

    def connect(self, timeout: float = 90) -> http.client.HTTPConnection:
        if not self.ca:
            return http.client.HTTPConnection("127.0.0.1", self.port, timeout=scaled(timeout))
        context = ssl.create_default_context(cafile=self.ca)
        return http.client.HTTPSConnection("127.0.0.1", self.port, timeout=scaled(timeout), context=context)

    def open(self, method: str, path: str, body: Any = None,
             headers: Headers | None = None) -> http.client.HTTPResponse:
        """Returns the response before its body is read. A body that is neither bytes nor text is sent as JSON."""
        is_json = body is not None and not isinstance(body, bytes | str)
        sent = {"Connection": "close", **({"Content-Type": "application/json"} if is_json else {}), **self.headers,
                **(headers or {})}
        body = json.dumps(body) if is_json else body
        connection = self.connect()
        connection.request(method, path, body.encode() if isinstance(body, str) else body, sent)
        return connection.getresponse()

    def request(self, method: str, path: str, body: Any = None, headers: Headers | None = None) -> Reply:
        with self.open(method, path, body, headers) as response:
            return Reply(response.status, response.headers, response.read())

    def call(self, method: str, path: str, body: Any = None, headers: Headers | None = None, status: int = 200) -> Any:
        """Checks the status, and returns the parsed body, or None if it is empty."""
        reply = self.request(method, path, body, headers)
        equal(reply.status, status, f"the status of {method} {path} ({reply.text[:500]})")
        return reply.json() if reply.body else None

    def metric(self, name: str, label: str = "") -> float:
        """Returns the sum of a metric's series, or of those that have a label such as `code="200"`."""
        lines = [line for line in self.request("GET", "/metrics").text.splitlines()
                 if line.split("{")[0].split(" ")[0] == name and label in line]
        return sum(float(line.rsplit(" ", 1)[1]) for line in lines)


class Gateway(Process, HttpClient):
    """A change of `settings` applies from the next start on. The port stays the same."""

    name = "moldau-gateway"
    ready_within = 60

    def __init__(self, folder: str, binaries: str | Path, bootstrap: str, settings: Settings | None = None,
                 ca: str | None = None) -> None:
        HttpClient.__init__(self, free_port(), ca=ca)
        Process.__init__(self, os.path.join(folder, f"gateway-{self.port}.log"))
        self.binary = os.path.abspath(os.path.join(binaries, "moldau-gateway"))
        self.settings = {"bootstrap.servers": bootstrap, **(settings or {})}

    def command(self) -> list[str]:
        settings = [word for key, value in self.settings.items() for word in ("--set", f"{key}={value}")]
        return [self.binary, "--listen", f"127.0.0.1:{self.port}", *settings]

    def is_ready(self) -> bool:
        try:
            return self.request("GET", "/readyz").status == 200
        except (OSError, http.client.HTTPException):
            return False
