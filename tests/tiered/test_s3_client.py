"""Tests the S3 client against MinIO, its signatures against botocore, and its credentials against local mocks."""

import json
import os
import random
import subprocess
import urllib.parse
from collections.abc import Callable, Mapping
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
from tiered.mocks import Answer, Request, error, forward, make_certificate, serving

BOTOCORE = "botocore==1.45.14"
KEYS = {"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY}
ODD_KEYS = ["odd/a b+c", "odd/q?x=1&y=%20#z", "odd/<&>\"'", "odd/grüße-日本", "odd/~!$()*,;=:@"]
MIB = 1 << 20


class Client:
    """Drives s3_client.cc. The program sees only the given variables, and connects only to 127.0.0.1."""

    def __init__(self, sites: TieredSites, endpoint: str, variables: Mapping[str, str] = KEYS, **options: Any) -> None:
        self.download = Path(sites.new_folder(), "download")
        options = {"bucket": "moldau", "endpoint": endpoint, **options}
        arguments = [f"{name.replace('_', '.')}={value}" for name, value in options.items()]
        self.process = spawn([sites.binaries / "s3-client", *arguments],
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

    def read(self, key: str) -> bytes:
        self.run("get", key, 0, "", self.download)
        return self.download.read_bytes()

    def fails(self, *words: object, saying: str) -> str:
        answer = self.attempt(*words)
        check(answer[0] == "error" and saying in answer[1], f"{words[:2]} should fail with {saying!r}: {answer}")
        return answer[1]


def large_file(sites: TieredSites) -> Path:
    """Returns a file that is uploaded in three parts."""
    path = Path(sites.new_folder(), "large")
    path.write_bytes(random.Random(1).randbytes(11 * MIB))
    return path


def round_trips(sites: TieredSites, read: Callable[[str], bytes], client: Client, absent_count: int = 1000) -> None:
    client.run("put", "small", "0123", "", "456789")
    equal(client.run("get", "small", 0, "", ""), ["0123456789", "10", "10"], "the object")
    equal(client.run("get", "small", 2, 3, ""), ["234", "3", "10"], "a range")
    equal(client.run("get", "small", 8, 100, ""), ["89", "2", "10"], "a range past the end")
    equal(client.run("get", "small", 7, "", ""), ["789", "3", "10"], "an open range")
    client.fails("get", "small", 10, 1, "", saying="range")  # Azurite answers this one with an empty range.
    client.fails("get", "small", 11, 1, "", saying="the range starts after the object's end")
    client.fails("get", "none", 0, "", "", saying="the object does not exist")
    client.run("put", "empty")
    equal(client.run("get", "empty", 0, "", ""), ["", "0", "0"], "an empty object")
    large = large_file(sites)
    client.run("put", "large", "head", f"@{large}", "tail")
    check(read("large") == b"head" + large.read_bytes() + b"tail", "the parts differ from the pieces")
    client.run("get", "large", 4, 11 * MIB, large.with_name("copy"))
    check(large.with_name("copy").read_bytes() == large.read_bytes(), "the downloaded file differs")
    for key in ODD_KEYS:
        client.run("put", key, key)
        equal(read(key), key.encode(), key)
    equal(client.run("list", "odd/", "", 1000), sorted(ODD_KEYS), "keys that need escaping")
    client.run("delete", *ODD_KEYS, "none", *(f"never/{number}" for number in range(absent_count)), "small", "empty")
    client.run("delete", "large")
    equal(client.run("list", "", "", 1000), [], "what is left")


def listings(client: Client) -> None:
    for key in ("l/a", "l/b-1/x", "l/b/1", "l/b/2", "l/c", "m"):
        client.run("put", key, "x")
    equal(client.run("list", "l/", "", 2), ["l/a", "l/b-1/x", "|", "l/b/1", "l/b/2", "|", "l/c"], "pages of keys")
    equal(client.run("list", "l/", "/", 1), ["l/a", "|", "l/b-1/", "|", "l/b/", "|", "l/c"], "pages with folders")


def listings_and_uploads(minio: Minio, client: Client) -> None:
    listings(client)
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


def faults(sites: TieredSites, minio: Minio, checksum: str = "auto") -> None:
    proxy, large = sites.start_proxy(minio), large_file(sites)
    client = Client(sites, proxy.endpoint, checksum=checksum)
    inspected = client.run("put", "f", f"@{large}")
    for fault in ("refused", "lost", "damaged"):
        proxy.set(**{fault: 1}, times=3, only="partNumber")
        equal(client.run("put", fault, f"@{large}"), inspected, "the checksum of the inspected bytes")
        check(minio.get(fault) == large.read_bytes(), f"the object differs after parts were {fault}")
        equal(proxy.counts()[fault], 3, fault)
    proxy.set(damaged=1)
    client.fails("put", "never", "bytes", saying="Checksum" if checksum == "crc32c" else "BadDigest")
    proxy.set(cut=1, times=2)
    client.run("get", "f", 0, "", large.with_name("copy"))
    check(large.with_name("copy").read_bytes() == large.read_bytes(), "the file differs after responses were cut")
    proxy.set(refused=1, only="partNumber=2")
    client.fails("put", "never", f"@{large}", saying="HTTP 503 SlowDown")
    equal((minio.unfinished_uploads(), minio.objects("never")), ([], {}), "what a failed upload leaves")


def encryption(sites: TieredSites, minio: Minio) -> None:
    def bucket_with_policy(request: Request) -> Answer:
        given = [request.headers.get(f"x-amz-server-side-encryption{name}") for name in ("", "-aws-kms-key-id")]
        if request.method in ("PUT", "POST") and "uploadId" not in request.target:
            return forward(minio, request) if given == ["aws:kms", "alias/k"] else error(403, "AccessDenied")
        return error(400, "InvalidArgument") if any(given) else forward(minio, request)

    with serving(bucket_with_policy) as url:
        Client(sites, url).fails("put", "e", "v", saying="access is denied")
        client = Client(sites, url, encryption="aws:kms", encryption_key="alias/k")
        client.run("put", "e", f"@{large_file(sites)}")
        client.run("put", "e", "v")
        equal(client.read("e"), b"v", "the object")


def against_minio(sites: TieredSites) -> None:
    minio = sites.start_minio()
    client = Client(sites, minio.endpoint)
    round_trips(sites, minio.get, client)
    listings_and_uploads(minio, client)
    mistakes(sites, minio)
    encryption(sites, minio)
    faults(sites, minio)
    faults(sites, minio, "crc32c")
    minio.kill()
    client.fails("get", "m", 0, "", "", saying="cannot connect")
    minio.start()
    equal(client.run("get", "m", 0, "", "")[0], "x", "an object after the server's restart")


def with_tls_and_virtual_hosts(sites: TieredSites) -> None:
    minio = sites.start_minio(tls=True)
    endpoint = f"https://s3.test:{minio.port}"
    round_trips(sites, minio.get, Client(sites, endpoint, path_style="false", ca_file=minio.ca_file))
    Client(sites, endpoint, path_style="false").fails("put", "k", "v", saying="not signed by the configured CA")
    trusting = {**KEYS, "AWS_CA_BUNDLE": str(minio.ca_file)}
    Client(sites, minio.endpoint, trusting).run("put", "k", "v")
    # SSL_CERT_FILE stands for the system's CAs, which a bundle for other servers must not replace.
    for bundle in (str(make_certificate(sites.new_folder())), str(minio.folder / "missing")):
        variables = {**KEYS, "SSL_CERT_FILE": str(minio.ca_file), "AWS_CA_BUNDLE": bundle}
        Client(sites, minio.endpoint, variables).run("put", "k", "v")
    through_proxies(sites, minio, trusting)


def through_proxies(sites: TieredSites, minio: Minio, variables: dict[str, str]) -> None:
    tunnels = []

    def proxy(request: Request) -> Answer:
        if request.headers.get("proxy-authorization") != "Basic YTpA":
            return 407, {}, b"Log in."
        tunnels.append(request.target)
        return 200, {}, b""

    with serving(proxy) as url:
        proxied = {**variables, "HTTPS_PROXY": url.replace("//", "//a:%40@")}
        Client(sites, minio.endpoint, {**proxied, "NO_PROXY": "127.0.0.0/8"}).run("put", "k", "v")
        Client(sites, minio.endpoint, proxied, proxy="none").run("put", "k", "v")
        Client(sites, minio.endpoint, {**variables, "HTTPS_PROXY": url}).run("put", "k", "v")
        Client(sites, minio.endpoint, variables, proxy=url).fails("put", "k", "v", saying="HTTP status 407")
        equal(tunnels, [], "the tunnels of clients that may not use the proxy")
        # The program connects directly to 127.0.0.1 too, so only a second tunnel shows that the first one worked.
        client = Client(sites, minio.endpoint, proxied)
        client.run("put", "k", "v")
        client.run("put", "k", f"@{large_file(sites)}")
        minio.kill()
        count = len(tunnels)
        client.fails("put", "k", "v", saying="cannot write k")
        check(len(tunnels) > count > 0 and set(tunnels) == {f"127.0.0.1:{minio.port}"}, f"the tunnels are {tunnels}")


class MockAws:
    """Plays STS, the agents of EKS and ECS, EC2's metadata service, and a bucket that records its requests."""

    def __init__(self) -> None:
        self.seen: list[tuple[str, str, dict[str, str]]] = []  # Each has a method, a target and headers.

    def __call__(self, request: Request) -> Answer:
        method, target, headers, body = request
        # These credentials have expired already, so the client renews them as soon as it may.
        issued = {"AccessKeyId": ACCESS_KEY, "SecretAccessKey": SECRET_KEY, "Expiration": "2020-01-01T00:00:00Z"}
        roles = "/latest/meta-data/iam/security-credentials/"
        if target == "/agent":
            answer = json.dumps({**issued, "Token": "for-" + headers.get("authorization", "task")})
        elif (method, target) == ("PUT", "/latest/api/token") and "x-aws-ec2-metadata-token-ttl-seconds" in headers:
            answer = "session"
        elif target in (roles, roles + "role") and headers.get("x-aws-ec2-metadata-token") == "session":
            answer = "role" if target == roles else json.dumps({**issued, "Token": "for-instance"})
        elif target == "/sts":
            form = dict(urllib.parse.parse_qsl(body.decode()))
            issued["SessionToken"] = f"for-{form['WebIdentityToken']}-as-{form['RoleArn']}"
            answer = "".join(f"<{name}>{value}</{name}>" for name, value in issued.items())
            for tag in ("Credentials", f"{form['Action']}Result", f"{form['Action']}Response"):
                answer = f"<{tag}>{answer}</{tag}>"
        else:
            self.seen.append((method, target, headers))
            answer = "<ListBucketResult/>" if "list-type" in target else "<DeleteResult/>"
        return 200, {"ETag": "1"}, answer.encode()


def signatures(sites: TieredSites) -> None:
    with serving(aws := MockAws()) as url:
        for client in (Client(sites, url), Client(sites, url.replace("127.0.0.1", "s3.test"), path_style="false"),
                       Client(sites, url, {**KEYS, "AWS_SESSION_TOKEN": "a/b+c=="})):
            for key in ODD_KEYS:
                client.run("put", key, "bytes")
                client.run("get", key, 0, 100, "")
                client.run("list", key, "/", 7)
            client.run("delete", *ODD_KEYS)
    python = Path(deps.venv(BOTOCORE.replace("==", "-"), BOTOCORE), "bin/python")
    expected = run([python, Path(__file__).with_name("sign_with_botocore.py")],
                   stdin=json.dumps([ACCESS_KEY, SECRET_KEY, REGION, aws.seen])).out.split()
    equal(len(expected), 3 * (3 * len(ODD_KEYS) + 1), "the number of requests")
    for (method, target, headers), signature in zip(aws.seen, expected, strict=True):
        equal(headers["authorization"].rpartition("=")[2], signature, f"the signature of {method} {target}")


def temporary_credentials(sites: TieredSites) -> None:
    token = Path(sites.new_folder(), "token")
    token.write_text("first\n")
    with serving(aws := MockAws()) as url:
        irsa = Client(sites, url, {"AWS_WEB_IDENTITY_TOKEN_FILE": str(token), "AWS_ROLE_ARN": "arn:aws:iam::1:role/r",
                                   "AWS_ENDPOINT_URL_STS": f"{url}/sts"})
        agent = Client(sites, url, {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(token),
                                    "AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{url}/agent"})

        def use(word: str) -> bool:
            irsa.run("put", "k", "v")
            agent.run("put", "k", "v")
            tokens = [headers["x-amz-security-token"] for _, _, headers in aws.seen[-2:]]
            return tokens == [f"for-{word}-as-arn:aws:iam::1:role/r", f"for-{word}"]

        check(use("first"), f"the bucket saw {aws.seen}")
        token.with_name("next").write_text("second\n")
        os.replace(token.with_name("next"), token)
        until("both clients use the new token", 90, lambda: use("second"))


def roles_and_private_cas(sites: TieredSites) -> None:
    aws, token = MockAws(), Path(sites.new_folder(), "token")
    token.write_text("t")
    public, private = (make_certificate(sites.new_folder()) for _ in range(2))
    with serving(aws) as metadata, serving(aws, public) as sts, serving(aws, private) as bucket:
        for variables in ({}, {"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": "/agent"}):
            Client(sites, bucket, variables, ca_file=private, metadata_endpoint=metadata).run("put", "k", "v")
        for url in (sts, bucket):
            variables = {"AWS_WEB_IDENTITY_TOKEN_FILE": str(token), "AWS_ROLE_ARN": "r", "SSL_CERT_FILE": str(public),
                         "AWS_ENDPOINT_URL_STS": f"{url}/sts"}
            Client(sites, bucket, variables, ca_file=private).run("put", "k", "v")
    equal([headers["x-amz-security-token"] for _, _, headers in aws.seen],
          ["for-instance", "for-task", "for-t-as-r", "for-t-as-r"], "the tokens that the bucket saw")


def run_s3_client(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "s3 client: objects, listings, mistakes and faults with MinIO", against_minio)
    sites.run(suite, "s3 client: TLS, virtual hosts, CA bundles and proxies", with_tls_and_virtual_hosts)
    sites.run(suite, "s3 client: signatures equal botocore's", signatures)
    sites.run(suite, "s3 client: IRSA and Pod Identity, with renewal", temporary_credentials)
    sites.run(suite, "s3 client: roles of instances and tasks, and the CAs of STS", roles_and_private_cas)
