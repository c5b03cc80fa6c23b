"""Local stand-ins for the clouds' token services, for Google Cloud Storage and for an HTTP proxy."""

import base64
import contextlib
import http.client
import http.server
import json
import select
import socket
import ssl
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

from harness.minio import Minio, signed_headers
from harness.ports import free_port
from harness.process import run


class Request(NamedTuple):
    method: str
    target: str
    headers: dict[str, str]  # The names are in lower case.
    body: bytes


Answer = tuple[int, dict[str, str], bytes]


def make_certificate(folder: str) -> Path:
    """Returns a self-signed certificate for 127.0.0.1. Its key is beside it, with the suffix .key."""
    path = Path(folder, "server.pem")
    run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
         f"/CN={path.parent.name}", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", path.with_suffix(".key"),
         "-out", path])
    return path


def relay(client: socket.socket, port: int) -> None:
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as server:
        while ready := select.select([client, server], [], [], 90)[0]:
            if not (data := ready[0].recv(1 << 16)):
                return
            (server if ready[0] is client else client).sendall(data)


@contextlib.contextmanager
def serving(answer: Callable[[Request], Answer], certificate: Path | None = None) -> Iterator[str]:
    """Yields the URL of a server. A CONNECT that is answered with 200 opens a tunnel to that port of 127.0.0.1."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def handle_any(self) -> None:
            given = {name.lower(): value for name, value in self.headers.items()}
            request = Request(self.command, self.path, given, self.rfile.read(int(given.get("content-length", 0))))
            status, headers, body = answer(request)
            is_tunnel = (self.command, status) == ("CONNECT", 200)
            self.send_response(status)
            for name, value in ({} if is_tunnel else {**headers, "Content-Length": str(len(body))}).items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body)
            if is_tunnel:
                relay(self.connection, int(self.path.rpartition(":")[2]))

        do_GET = do_PUT = do_POST = do_DELETE = do_CONNECT = handle_any

        def log_message(self, *_: object) -> None:
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", free_port()), Handler) as server:
        server.socket.listen(128)
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate, certificate.with_suffix(".key"))
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"{'https' if certificate else 'http'}://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def error(status: int, code: str) -> Answer:
    return status, {}, f"<Error><Code>{code}</Code></Error>".encode()


def forward(minio: Minio, request: Request) -> Answer:
    """Passes a request to MinIO with a new signature, and without any checksum but Content-MD5."""
    host, (path, _, query) = f"127.0.0.1:{minio.port}", request.target.partition("?")
    kept = {name: value for name, value in request.headers.items() if name in ("range", "content-md5")}
    with contextlib.closing(http.client.HTTPConnection(host, timeout=90)) as connection:
        connection.request(request.method, request.target, request.body,
                           {**kept, **signed_headers(request.method, host, path, query)})
        response = connection.getresponse()
        headers = {name: value for name in ("ETag", "Content-Range") if (value := response.getheader(name))}
        return response.status, headers, response.read()


class Google:
    """Plays the metadata service, and applies the rules of Google's XML API in front of MinIO."""

    def __init__(self, minio: Minio) -> None:
        self.minio, self.token = minio, "first"

    def __call__(self, request: Request) -> Answer:
        if request.target == "/computeMetadata/v1/instance/service-accounts/default/token":
            if request.headers.get("metadata-flavor") != "Google":
                return 403, {}, b"The header Metadata-Flavor is missing."
            return 200, {}, json.dumps({"access_token": self.token, "expires_in": 3599}).encode()
        authorization = request.headers["authorization"]
        if authorization != f"Bearer {self.token}" and not authorization.startswith("AWS4-HMAC-SHA256"):
            return error(401, "AuthenticationRequired")
        if request.method in ("PUT", "POST") and "content-length" not in request.headers:
            return error(411, "MissingContentLength")
        if request.target.endswith("?delete="):
            return error(400, "NotImplemented")
        if request.method == "POST" and "?uploadId=" in request.target:
            fields = {field.tag.rpartition("}")[2] for part in ElementTree.fromstring(request.body) for field in part}
            if fields != {"PartNumber", "ETag"}:
                return error(400, "MalformedCompleteMultipartUploadRequest")
        return forward(self.minio, request)


def azure_token() -> str:
    """Returns an access token with the claims that Azurite checks. It does not check the signature."""
    now = int(time.time())
    claims = {"aud": "https://storage.azure.com", "iss": "https://sts.windows.net/tenant/", "iat": now - 60,
              "nbf": now - 60, "exp": now + 3600}
    return ".".join(base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=")
                    for part in ({"alg": "RS256", "typ": "JWT"}, claims, "signature"))


def entra(request: Request) -> Answer:
    """Plays Microsoft Entra for the tenant `tenant`, the client `client` and the federated token `federated`."""
    wanted = {"grant_type": "client_credentials", "client_id": "client", "client_assertion": "federated",
              "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
              "scope": "https://storage.azure.com/.default"}
    form = dict(urllib.parse.parse_qsl(request.body.decode()))
    if request[:2] != ("POST", "/tenant/oauth2/v2.0/token") or form != wanted:
        return 400, {}, b'{"error": "invalid_request", "error_description": "No federated identity matches."}'
    return 200, {}, json.dumps({"access_token": azure_token(), "expires_in": 3599}).encode()
