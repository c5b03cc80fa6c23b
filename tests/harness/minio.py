"""MinIO as the S3 server of tests, a small client for it, and clusters that use it.

MinIO is under the AGPL, so the tests download and run it, but nothing ships it."""

import collections
import datetime
import hashlib
import hmac
import http.client
import os
import re
import ssl
import urllib.parse
from collections.abc import Mapping
from pathlib import Path
from xml.etree import ElementTree

from harness import deps
from harness.checks import check
from harness.link import Sites
from harness.ports import free_port
from harness.process import Process, run
from harness.s3_proxy import FaultProxy
from harness.sanitizer import scaled

VERSION = "2025.01.20.14.49.07"
ACCESS_KEY, SECRET_KEY, REGION = "testkey", "testsecret123", "us-east-1"


def minio_program() -> str:
    """Returns the program that MOLDAU_MINIO names, or else conda-forge's build, which it installs once."""
    if named := os.environ.get("MOLDAU_MINIO"):
        return named
    folder = os.path.join(deps.CACHE, f"minio-{VERSION}")
    with deps.once(folder) as fill:
        if fill:
            try:
                deps.conda_programs(folder, ["minio"], f"minio-server={VERSION}")
            except (RuntimeError, deps.Missing) as error:
                cause = str(error).strip().splitlines()[-1].strip()
                raise deps.Missing("MinIO cannot be installed from conda-forge, so install it yourself and set "
                                   f"MOLDAU_MINIO to the program. The cause: {cause}") from error
    return f"{folder}/minio"


def bytes_by_route(metrics: str) -> collections.Counter[str]:
    """Reads from a broker's metrics how it has sent the records of topics that replicate through the bucket."""
    series = re.findall(r'^moldau_bucket_replication_bytes_total\{route="(\w+)"\} (\S+)$', metrics, re.M)
    return +collections.Counter({route: int(float(size)) for route, size in series})


def signed_headers(method: str, host: str, path: str, query: str) -> dict[str, str]:
    """Signs a request whose path and query are already encoded and sorted."""
    now = datetime.datetime.now(datetime.UTC).strftime("%Y%m%dT%H%M%SZ")
    headers = {"host": host, "x-amz-content-sha256": "UNSIGNED-PAYLOAD", "x-amz-date": now}
    scope, names = f"{now[:8]}/{REGION}/s3/aws4_request", ";".join(headers)
    request = "\n".join([method, path, query, *(f"{k}:{v}" for k, v in headers.items()), "", names, "UNSIGNED-PAYLOAD"])
    key = f"AWS4{SECRET_KEY}".encode()
    text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}"
    for part in (*scope.split("/"), text):
        key = hmac.digest(key, part.encode(), "sha256")
    return {**headers, "authorization":
            f"AWS4-HMAC-SHA256 Credential={ACCESS_KEY}/{scope}, SignedHeaders={names}, Signature={key.hex()}"}


class Minio(Process):
    """A server with one bucket, which exists once `start` has returned. Its objects survive `kill` and `start`.

    With `tls`, it serves HTTPS with a certificate of its own for 127.0.0.1 and BUCKET.s3.test."""

    name = "MinIO"
    ready_within = 90

    def __init__(self, folder: str, bucket: str = "moldau", tls: bool = False) -> None:
        super().__init__(os.path.join(folder, "minio.log"))
        self.program, self.folder, self.bucket, self.port = minio_program(), Path(folder), bucket, free_port()
        self.endpoint = f"{'https' if tls else 'http'}://127.0.0.1:{self.port}"
        self.environment.update(MINIO_ROOT_USER=ACCESS_KEY, MINIO_ROOT_PASSWORD=SECRET_KEY, MINIO_UPDATE="off",
                                MINIO_BROWSER="off", MINIO_CALLHOME_ENABLE="off", MINIO_CI_CD="on",
                                MINIO_DOMAIN="s3.test")
        (self.folder / "access-key").write_text(ACCESS_KEY)
        (self.folder / "secret-key").write_text(SECRET_KEY)
        certificates = self.folder / "minio-certs"
        certificates.mkdir(exist_ok=True)
        self.ca_file = str(certificates / "public.crt") if tls else None
        if tls:
            run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                 "/CN=minio", "-addext", "subjectAltName=DNS:*.s3.test,IP:127.0.0.1", "-keyout",
                 certificates / "private.key", "-out", self.ca_file])

    def command(self) -> list[str]:
        return [self.program, "server", "--quiet", "--certs-dir", str(self.folder / "minio-certs"), "--address",
                f"127.0.0.1:{self.port}", str(self.folder / "minio-data")]

    def is_ready(self) -> bool:
        try:
            return self.request("PUT")[0] in (200, 409)
        except (OSError, http.client.HTTPException):
            return False

    def pause_between_probes(self, elapsed: float) -> float:
        return 0.05

    def settings(self, prefix: str = "", through: FaultProxy | None = None) -> dict[str, str]:
        """Returns the broker configs for this bucket, including the keys."""
        settings = {"bucket": self.bucket, "endpoint": (through or self).endpoint, "region": REGION, "prefix": prefix,
                    "access.key.file": str(self.folder / "access-key"),
                    "secret.key.file": str(self.folder / "secret-key"), "ca.file": self.ca_file}
        return {f"moldau.s3.{key}": value for key, value in settings.items() if value}

    def request(self, method: str, key: str = "", query: Mapping[str, str] | None = None, body: bytes = b"",
                headers: Mapping[str, str] | None = None) -> tuple[int, bytes]:
        host, path = f"127.0.0.1:{self.port}", urllib.parse.quote(f"/{self.bucket}/{key}")
        encoded = urllib.parse.urlencode(sorted((query or {}).items()), quote_via=urllib.parse.quote)
        connection = http.client.HTTPConnection(host, timeout=scaled(90))
        if self.ca_file:
            context = ssl.create_default_context(cafile=self.ca_file)
            connection = http.client.HTTPSConnection(host, timeout=scaled(90), context=context)
        try:
            connection.request(method, f"{path}?{encoded}".rstrip("?"), body,
                               {**signed_headers(method, host, path, encoded), **(headers or {})})
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()

    def call(self, method: str, key: str = "", query: Mapping[str, str] | None = None, body: bytes = b"") -> bytes:
        status, answer = self.request(method, key, query, body)
        check(status < 300, f"{method} {key} returned the status {status}: {answer[:500]!r}")
        return answer

    def get(self, key: str) -> bytes:
        return self.call("GET", key)

    def put(self, key: str, body: bytes) -> None:
        self.call("PUT", key, body=body)

    def delete(self, key: str) -> None:
        self.call("DELETE", key)

    def objects(self, prefix: str = "") -> dict[str, int]:
        """Returns the size of each object under the prefix, by its key."""
        found: dict[str, int] = {}
        query = {"list-type": "2", "prefix": prefix}
        while True:
            page = ElementTree.fromstring(self.call("GET", query=query))
            for each in page.findall("{*}Contents"):
                found[each.findtext("{*}Key", "")] = int(each.findtext("{*}Size", ""))
            if page.findtext("{*}IsTruncated") != "true":
                return found
            query["continuation-token"] = page.findtext("{*}NextContinuationToken", "")

    def unfinished_uploads(self) -> list[str]:
        page = ElementTree.fromstring(self.call("GET", query={"uploads": ""}))
        return [each.findtext("{*}Key", "") for each in page.findall("{*}Upload")]


class TieredSites(Sites):
    """Also makes the buckets of a test. Unlike clusters, they are returned started."""

    def start_minio(self, tls: bool = False) -> Minio:
        minio = Minio(self.new_folder(), tls=tls)
        minio.start()
        return minio

    def start_proxy(self, minio: Minio) -> FaultProxy:
        proxy = FaultProxy(self.new_folder(), minio.port)
        proxy.start()
        return proxy
