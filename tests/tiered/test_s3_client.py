"""Tests the S3 client against MinIO, its signatures against botocore, and its credentials against local mocks."""

import contextlib
import http.server
import json
import os
import random
import subprocess
import threading
import urllib.parse
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from harness import deps
from harness.checks import check, equal
from harness.minio import ACCESS_KEY, REGION, SECRET_KEY, Minio, TieredSites
from harness.ports import free_port
from harness.process import run, spawn
from harness.sanitizer import sanitizer_variables
from harness.suite import Suite
from harness.wait import until

BOTOCORE = "botocore==1.35.99"
KEYS = {"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY}
ODD_KEYS = ["odd/a b+c", "odd/q?x=1&y=%20#z", "odd/<&>\"'", "odd/grüße-日本", "odd/~!$()*,;=:@"]
MIB = 1 << 20


class Client:
    """Drives s3_client.cc. The program sees only the given variables, and connects only to 127.0.0.1."""

    def __init__(self, sites: TieredSites, endpoint: str, variables: Mapping[str, str] = KEYS, **options: Any) -> None:
        options = {"bucket": "moldau", "endpoint": endpoint, **options}
        self.process = spawn([sites.binaries / "s3-client", *(f"{name}={value}" for name, value in options.items())],
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8",
                             env={**sanitizer_variables(), **variables})

    def attempt(self, *words: object) -> list[str]:
        assert self.process.stdin and self.process.stdout
        print(*words, sep="\t", file=self.process.stdin, flush=True)
        return str(self.process.stdout.readline()).rstrip("\n").split("\t")

    def run(self, *words: object) -> list[str]:
        answer = self.attempt(*words)
        check(answer[0] == "ok", f"{words[:2]} failed: {answer}")
        return answer[1:]

    def fails(self, *words: object, saying: str) -> str:
        answer = self.attempt(*words)
        check(answer[0] == "error" and saying in answer[1], f"{words[:2]} should fail with {saying!r}: {answer}")
        return answer[1]


def large_file(sites: TieredSites) -> Path:
    """Returns a file that is uploaded in three parts."""
    path = Path(sites.new_folder(), "large")
    path.write_bytes(random.Random(1).randbytes(11 * MIB))
    return path


def round_trips(sites: TieredSites, minio: Minio, client: Client) -> None:
    client.run("put", "small", "0123", "", "456789")
    equal(client.run("get", "small", 0, "", ""), ["0123456789", "10", "10"], "the object")
    equal(client.run("get", "small", 2, 3, ""), ["234", "3", "10"], "a range")
    equal(client.run("get", "small", 8, 100, ""), ["89", "2", "10"], "a range past the end")
    equal(client.run("get", "small", 7, "", ""), ["789", "3", "10"], "an open range")
    client.fails("get", "small", 10, 1, "", saying="the range starts after the object's end")
    client.fails("get", "none", 0, "", "", saying="cannot read none in the bucket moldau")
    client.run("put", "empty")
    equal(client.run("get", "empty", 0, "", ""), ["", "0", "0"], "an empty object")
    large = large_file(sites)
    client.run("put", "large", "head", f"@{large}", "tail")
    check(minio.get("large") == b"head" + large.read_bytes() + b"tail", "the parts differ from the pieces")
    client.run("get", "large", 4, 11 * MIB, large.with_name("copy"))
    check(large.with_name("copy").read_bytes() == large.read_bytes(), "the downloaded file differs")
    for key in ODD_KEYS:
        client.run("put", key, key)
        equal(minio.get(key), key.encode(), key)
    equal(client.run("list", "odd/", "", 1000), sorted(ODD_KEYS), "keys that need escaping")
    client.run("delete", *ODD_KEYS, "none", *(f"never/{number}" for number in range(1000)), "small", "empty")
    client.run("delete", "large")
    equal(minio.objects(), {}, "what is left")


def listings_and_uploads(minio: Minio, client: Client) -> None:
    for key in ("l/a", "l/b-1/x", "l/b/1", "l/b/2", "l/c", "m"):
        minio.put(key, b"x")
    equal(client.run("list", "l/", "", 2), ["l/a", "l/b-1/x", "|", "l/b/1", "l/b/2", "|", "l/c"], "pages of keys")
    equal(client.run("list", "l/", "/", 1), ["l/a", "|", "l/b-1/", "|", "l/b/", "|", "l/c"], "pages with folders")
    for key in ("ours/half", "theirs/half"):
        minio.call("POST", key, {"uploads": ""})
    equal(client.run("abort", "ours/", 3600), ["0"], "recent uploads that were aborted")
    equal(client.run("abort", "ours/", 0), ["1"], "uploads that were aborted")
    equal(minio.unfinished_uploads(), ["theirs/half"], "the remaining uploads")
    client.run("abort", "", 0)


def mistakes(sites: TieredSites, minio: Minio) -> None:
    large = f"@{large_file(sites)}"
    wrong_secret = Client(sites, minio.endpoint, {**KEYS, "AWS_SECRET_ACCESS_KEY": "not-the-secret"})
    message = wrong_secret.fails("put", "k", large, saying="does not accept the credentials (HTTP 403 SignatureDoes")
    check("AWS_SECRET_ACCESS_KEY" in message and "not-the-secret" not in message, message)
    unknown = Client(sites, minio.endpoint, {**KEYS, "AWS_ACCESS_KEY_ID": "who"})
    unknown.fails("put", "k", "v", saying="InvalidAccessKeyId")
    Client(sites, minio.endpoint, {}).fails("put", "k", "v", saying="there are no credentials")
    Client(sites, minio.endpoint, bucket="typo").fails("get", "k", 0, "", "", saying="the bucket does not exist")
    Client(sites, minio.endpoint, clock_shift_ms=3_600_000).fails("list", "", "", 1, saying="clock differs")
    Client(sites, f"http://127.0.0.1:{free_port()}").fails("put", "k", "v", saying="cannot connect")


def faults(sites: TieredSites, minio: Minio) -> None:
    proxy, large = sites.start_proxy(minio), large_file(sites)
    client = Client(sites, proxy.endpoint)
    inspected = client.run("put", "f", f"@{large}")
    for fault in ("refused", "lost", "damaged"):
        proxy.set(**{fault: 1}, times=3, only="partNumber")
        equal(client.run("put", fault, f"@{large}"), inspected, "the checksum of the inspected bytes")
        check(minio.get(fault) == large.read_bytes(), f"the object differs after parts were {fault}")
        equal(proxy.counts()[fault], 3, fault)
    proxy.set(damaged=1)
    client.fails("put", "never", "bytes", saying="Checksum")
    proxy.set(cut=1, times=2)
    client.run("get", "f", 0, "", large.with_name("copy"))
    check(large.with_name("copy").read_bytes() == large.read_bytes(), "the file differs after responses were cut")
    proxy.set(refused=1, only="partNumber=2")
    client.fails("put", "never", f"@{large}", saying="HTTP 503 SlowDown")
    equal((minio.unfinished_uploads(), minio.objects("never")), ([], {}), "what a failed upload leaves")


def against_minio(sites: TieredSites) -> None:
    minio = sites.start_minio()
    client = Client(sites, minio.endpoint)
    round_trips(sites, minio, client)
    listings_and_uploads(minio, client)
    mistakes(sites, minio)
    faults(sites, minio)
    minio.kill()
    client.fails("get", "m", 0, "", "", saying="cannot connect")
    minio.start()
    equal(client.run("get", "m", 0, "", "")[0], "x", "an object after the server's restart")


def with_tls_and_virtual_hosts(sites: TieredSites) -> None:
    minio = sites.start_minio(tls=True)
    endpoint = f"https://s3.test:{minio.port}"
    round_trips(sites, minio, Client(sites, endpoint, style="host", ca_file=minio.ca_file))
    Client(sites, endpoint, style="host").fails("put", "k", "v", saying="not signed by the configured CA")


class MockAws(http.server.BaseHTTPRequestHandler):
    """Plays STS, the Pod Identity Agent, and a bucket that records its requests."""

    seen: list[tuple[str, str, dict[str, str]]] = []  # Each has a method, a target and headers.

    def handle_any(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        # These credentials have expired already, so the client renews them as soon as it may.
        issued = {"AccessKeyId": ACCESS_KEY, "SecretAccessKey": SECRET_KEY, "Expiration": "2020-01-01T00:00:00Z"}
        if self.path == "/agent":
            answer = json.dumps({**issued, "Token": "for-" + self.headers["Authorization"]})
        elif self.path == "/sts":
            form = dict(urllib.parse.parse_qsl(body.decode()))
            issued["SessionToken"] = f"for-{form['WebIdentityToken']}-as-{form['RoleArn']}"
            answer = "".join(f"<{name}>{value}</{name}>" for name, value in issued.items())
            for tag in ("Credentials", f"{form['Action']}Result", f"{form['Action']}Response"):
                answer = f"<{tag}>{answer}</{tag}>"
        else:
            self.seen.append((self.command, self.path, {name.lower(): value for name, value in self.headers.items()}))
            answer = "<ListBucketResult/>" if "list-type" in self.path else "<DeleteResult/>"
        self.send_response(200)
        self.send_header("ETag", "1")
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer.encode())

    do_GET = do_PUT = do_POST = do_DELETE = handle_any

    def log_message(self, *_: object) -> None:
        pass


@contextlib.contextmanager
def mock_aws() -> Iterator[str]:
    MockAws.seen = []
    with http.server.ThreadingHTTPServer(("127.0.0.1", free_port()), MockAws) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def signatures(sites: TieredSites) -> None:
    with mock_aws() as url:
        for client in (Client(sites, url), Client(sites, url.replace("127.0.0.1", "s3.test"), style="host"),
                       Client(sites, url, {**KEYS, "AWS_SESSION_TOKEN": "a/b+c=="})):
            for key in ODD_KEYS:
                client.run("put", key, "bytes")
                client.run("get", key, 0, 100, "")
                client.run("list", key, "/", 7)
            client.run("delete", *ODD_KEYS)
    python = Path(deps.venv(BOTOCORE.replace("==", "-"), BOTOCORE), "bin/python")
    expected = run([python, Path(__file__).with_name("sign_with_botocore.py")],
                   stdin=json.dumps([ACCESS_KEY, SECRET_KEY, REGION, MockAws.seen])).out.split()
    equal(len(expected), 3 * (3 * len(ODD_KEYS) + 1), "the number of requests")
    for (method, target, headers), signature in zip(MockAws.seen, expected, strict=True):
        equal(headers["authorization"].rpartition("=")[2], signature, f"the signature of {method} {target}")


def temporary_credentials(sites: TieredSites) -> None:
    token = Path(sites.new_folder(), "token")
    token.write_text("first\n")
    with mock_aws() as url:
        irsa = Client(sites, url, {"AWS_WEB_IDENTITY_TOKEN_FILE": str(token), "AWS_ROLE_ARN": "arn:aws:iam::1:role/r",
                                   "AWS_ENDPOINT_URL_STS": f"{url}/sts"})
        agent = Client(sites, url, {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(token),
                                    "AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{url}/agent"})

        def use(word: str) -> bool:
            irsa.run("put", "k", "v")
            agent.run("put", "k", "v")
            tokens = [headers["x-amz-security-token"] for _, _, headers in MockAws.seen[-2:]]
            return tokens == [f"for-{word}-as-arn:aws:iam::1:role/r", f"for-{word}"]

        check(use("first"), f"the bucket saw {MockAws.seen}")
        token.with_name("next").write_text("second\n")
        os.replace(token.with_name("next"), token)
        until("both clients use the new token", 90, lambda: use("second"))


def run_s3_client(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "s3 client: objects, listings, mistakes and faults with MinIO", against_minio)
    sites.run(suite, "s3 client: TLS and virtual hosts", with_tls_and_virtual_hosts)
    sites.run(suite, "s3 client: signatures equal botocore's", signatures)
    sites.run(suite, "s3 client: IRSA and Pod Identity, with renewal", temporary_credentials)
