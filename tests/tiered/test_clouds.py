"""Tests the client, tiering and a restore with Azurite, with Ceph, and with a mock of Google Cloud Storage."""

import os
from collections.abc import Mapping
from pathlib import Path
from unittest import mock

from harness import link
from harness.checks import check, equal
from harness.minio import TieredSites
from harness.node import Moldau
from harness.s3_proxy import FaultProxy
from harness.suite import Suite
from harness.wait import until
from tiered.backups import PROMPT, await_bucket, consume, lines, lose
from tiered.mocks import Google, entra, serving
from tiered.prefixes import verify
from tiered.raw_topic import RawTopic
from tiered.servers import ACCOUNT, ACCOUNT_KEY, Azurite, Ceph
from tiered.test_s3_client import Client, faults, large_file, listings, listings_and_uploads, round_trips

AZURE = {"provider": "azure", "account": ACCOUNT}


def tier_and_restore(sites: TieredSites, bucket: Mapping[str, object], variables: Mapping[str, str]) -> None:
    """`bucket` has moldau.s3.* configs, with or without that prefix."""
    given = {"bucket": "moldau", "prefix": "prod", "owner.timeout.ms": 3000, **bucket}
    settings = {"moldau.s3." + key.removeprefix("moldau.s3."): str(value) for key, value in given.items()}

    def start(*flags: str) -> Moldau:
        node = sites.new_moldau({**PROMPT, **settings})
        node.environment.update(variables)
        node.flags += flags
        node.ready_within = link.TIMEOUT
        node.start()
        return node

    old = start()
    commands = sites.commands(old.bootstrap)
    commands.run("topic", "create", "orders", "-p", "1")
    commands.run("produce", "orders", lines=lines(0, 1000))
    RawTopic(old, "orders").move_to_bucket()
    equal(consume(commands, "orders"), lines(0, 1000), "the records in the bucket")
    await_bucket([old])
    lose(old)
    with mock.patch.dict(os.environ, variables):
        report = verify(sites, settings, "--read-all")
    check(report["passed"], f"the prefix does not pass: {report}")
    equal(consume(sites.commands(start("--restore").bootstrap), "orders"), lines(0, 1000), "the restored records")


def google_client(sites: TieredSites) -> None:
    minio = sites.start_minio()
    with serving(google := Google(minio)) as url:
        client = Client(sites, url, {}, provider="gcs", metadata_endpoint=url)
        round_trips(sites, minio.get, client, absent_count=20)
        listings(client)
        minio.call("POST", "half", {"uploads": ""})
        equal(client.run("abort", "", 0), ["1"], "uploads that were aborted")
        google.token = "second"
        until("the revoked token is replaced", 90, lambda: client.attempt("put", "k", "v")[0] == "ok")
        # This is how earlier releases reach Google: as an S3 server, with an HMAC key.
        large = large_file(sites)
        Client(sites, url).run("put", "hmac", f"@{large}")
        check(minio.get("hmac") == large.read_bytes(), "the object differs")
        Client(sites, url, checksum="crc32c").fails("put", "hmac", f"@{large}", saying="MalformedCompleteMultipart")


def google_cluster(sites: TieredSites) -> None:
    with serving(Google(sites.start_minio())) as url:
        tier_and_restore(sites, {"provider": "gcs", "endpoint": url, "metadata.endpoint": url}, {})


def azure_client(sites: TieredSites) -> None:
    azurite, key = Azurite(sites.new_folder()), {"AZURE_STORAGE_KEY": ACCOUNT_KEY}
    azurite.start()
    client = Client(sites, azurite.endpoint, key, **AZURE)
    round_trips(sites, client.read, client, absent_count=20)
    listings(client)
    many = [f"many/{number:04}/x" for number in range(1100)]
    for name in many:
        client.run("put", name)
    for delimiter, expected in ("", many), ("/", [name[:-1] for name in many]):
        equal([name for name in client.run("list", "many/", delimiter, 70) if name != "|"], expected, "a long listing")
    typo = Client(sites, azurite.endpoint, key, bucket="typo", **AZURE)
    typo.fails("delete", "a", "b", saying="bucket does not exist")
    for wrong, words in ("d3Jvbmc=", "HTTP 403"), ("AccountKey=x;", "in Base64"):
        Client(sites, azurite.endpoint, {"AZURE_STORAGE_KEY": wrong}, **AZURE).fails("put", "k", "v", saying=words)

    proxy, large = FaultProxy(sites.new_folder(), azurite.port), large_file(sites)
    proxy.start()
    faulty = Client(sites, proxy.endpoint, key, **AZURE)
    for fault, only in ("refused", "blockid"), ("lost", "blockid"), ("lost", "blocklist"):
        proxy.set(**{fault: 1}, times=2, only=only)
        faulty.run("put", fault + only, f"@{large}")
        check(client.read(fault + only) == large.read_bytes(), f"the blob differs after a {only} was {fault}")
    proxy.set(damaged=1)
    for body in ("bytes", f"@{large}"):
        faulty.fails("put", "never", body, saying="MD5")
    proxy.set(refused=1, only="blocklist")
    faulty.fails("put", "never", f"@{large}", saying="HTTP 503")
    equal(client.run("list", "never", "", 1), [], "what failed uploads leave")
    proxy.set(refused=1, only=many[20])
    faulty.fails("delete", *many[:40], saying="HTTP 503")


def azure_cluster(sites: TieredSites) -> None:
    azurite, token = Azurite(sites.new_folder(), tls=True), Path(sites.new_folder(), "token")
    azurite.start()
    token.write_text("federated")
    with serving(entra, azurite.ca_file) as url:
        identity = {"AZURE_AUTHORITY_HOST": f"{url}/", "AZURE_TENANT_ID": "tenant", "AZURE_CLIENT_ID": "client",
                    "AZURE_FEDERATED_TOKEN_FILE": str(token)}
        other = Client(sites, azurite.endpoint, {**identity, "AZURE_CLIENT_ID": "x"}, ca_file=azurite.ca_file, **AZURE)
        other.fails("put", "k", "v", saying="No federated identity matches")
        tier_and_restore(sites, {**AZURE, "endpoint": azurite.endpoint, "ca.file": azurite.ca_file}, identity)


def with_ceph(sites: TieredSites) -> None:
    ceph = Ceph(sites.new_folder())
    ceph.start()
    client = Client(sites, ceph.endpoint)
    round_trips(sites, ceph.get, client)
    listings_and_uploads(ceph, client)
    faults(sites, ceph)
    tier_and_restore(sites, ceph.settings(), {})


def run_clouds(suite: Suite, sites: TieredSites) -> None:
    sites.run(suite, "clouds: the client follows Google's rules", google_client)
    sites.run(suite, "clouds: a restore with Google's Workload Identity", google_cluster, long=True)
    sites.run(suite, "clouds: the client with Azurite and a shared key", azure_client, long=True)
    sites.run(suite, "clouds: a restore with Azure's workload identity", azure_cluster, long=True)
    sites.run(suite, "clouds: Ceph refuses damaged uploads, and serves a restore", with_ceph, long=True)
