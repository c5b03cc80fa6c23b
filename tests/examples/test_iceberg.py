"""Tests Apache Iceberg's sink with the commands and settings of docs/guide/iceberg.md, and with the sample."""

import collections
import concurrent.futures
import functools
import json
import re
import shlex
import tempfile
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

from examples.example import EXAMPLES as FOLDER
from examples.example import commands
from examples.lake import Catalog, Document, Lake
from harness.checks import check, equal
from harness.minio import ACCESS_KEY, SECRET_KEY, Minio
from harness.process import CommandFailed, kill_all
from harness.suite import Suite
from harness.system_yaml import yaml
from harness.tree import ROOT
from harness.wait import until, until_equal

EXAMPLES = ("Iceberg table",)
# The worker is killed after these lines of its log. The first moment is within the sink's very first commit.
MOMENTS = (
    ("Handled event of type: DATA_WRITTEN",),  # The topic's offsets are committed, but the table lacks the files.
    ("completed commit to table", "Sending event of type: DATA_WRITTEN"),  # A task is about to commit its offsets.
    ("completed commit to table", "Sending event of type: COMMIT_TO_TABLE"),  # Only the table knows of the commit.
    ("completed commit to table", "Handled event of type: DATA_WRITTEN"),  # As the first, in a later commit.
    ("completed commit to table", "initiated commit"),  # The tasks have open files.
)
BATCH = 100


def blocks(language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```$", (ROOT / "docs/guide/iceberg.md").read_text(), re.M | re.S)


def shown(word: str) -> Any:
    """Returns the page's only YAML block that has this word."""
    [block] = [each for each in blocks("yaml") if word in each]
    return yaml.safe_load(block)


def example(name: str, config: dict[str, str] | None = None) -> Document:
    document: Document = yaml.safe_load((FOLDER / f"iceberg/{name}.yaml").read_text())
    document["spec"]["config"].update(config or {})
    return document


def the_page(folder: Path, binaries: Path, install: bool) -> None:
    """Runs the page's commands, and then checks each claim of its section on bad records."""
    [start], [*steps, query] = (block.splitlines() for block in blocks("sh"))
    equal(query, commands()["Iceberg table"], "the query in examples/README.md")
    equal(shlex.split(start)[:2], ["moldau", "dev"], "the first command")
    lake = Lake(folder, binaries, install, shlex.split(start)[2:])
    lake.start()
    for step in steps:
        lake.run("sh", "-c", step)
    until("the query shows the order", 120, lambda: re.search(r"tea\W+300", lake.run("sh", "-c", query, ok=False).out),
          every=2, explain=lake.explain)

    bad = ["not JSON", '{"item": "soup", "cents": "many"}']
    lines = ['{"item": "cake", "cents": 525}', bad[0], '{"item": "gum", "cents": 2.75}', bad[1],
             '{"item": "jam", "cents": 400, "size": "large"}']
    lake.run("moldau", "produce", "orders", stdin="\n".join(lines) + "\n")
    until("unparsable bytes fail the task", 60, lambda: "Tolerance exceeded" in lake.status(), 1, lake.explain)
    lake.apply(example("orders", {"errors.tolerance": "all"}), ok=False)
    until("a wrong type fails the task despite the tolerance", 90, lambda: '"many"' in lake.status(), 1, lake.explain)
    lake.apply(example("orders", shown("errors.tolerance")["config"]))
    until_equal("the table", 120, lambda: lake.rows("SELECT item, cents, size FROM shop.orders ORDER BY item"),
                [["cake", "525", ""], ["gum", "2", ""], ["jam", "400", "large"], ["tea", "300", ""]], every=2)
    equal(lake.run("moldau", "consume", "orders-dead", "-e").out.splitlines(), bad, "the dead letters")


def register(lake: Lake, *more: Document) -> None:
    schema = {"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}, *more]}
    lake.run("moldau", "schema", "register", "orders-value", "-", stdin=json.dumps(schema))


def produce_avro(lake: Lake, has_note: threading.Event, is_over: threading.Event) -> list[tuple[str, str]]:
    """Writes numbered orders until `is_over`, and returns the rows that the table must have."""
    rows: list[tuple[str, str]] = []
    while not is_over.wait(0.3):
        version = "2" if has_note.is_set() else "1"
        orders: list[Document] = [{"id": id} for id in range(len(rows), len(rows) + BATCH)]
        if version == "2":
            orders = [{**each, "note": f"note {each['id']}"} for each in orders]
        lake.run("moldau", "produce", "orders", "-K", " ", "--value-schema", version,
                 stdin="".join(f"{each['id']} {json.dumps(each)}\n" for each in orders))
        rows += [(str(each["id"]), each.get("note", "")) for each in orders]
    return rows


def survives_kills(folder: Path, binaries: Path, install: bool) -> str:
    """Two tasks copy Avro records while their worker is killed at each step of a commit, and a field is added."""
    connect = example("connect")
    connect["spec"]["plugins"] += shown("artifacts")
    (folder / "connect.yaml").write_text(yaml.safe_dump(connect))
    # The timeouts only shorten the wait for what a killed worker has left open.
    connector = example("orders", {"iceberg.control.commit.timeout-ms": "5000",
                                   "iceberg.kafka.transaction.timeout.ms": "15000"})
    connector["spec"]["config"].update(shown("value.converter")["config"])
    connector["spec"]["tasksMax"] = 2
    lake = Lake(folder, binaries, install, ["--connect", "connect.yaml"])
    lake.start()
    lake.run("moldau", "topic", "create", "orders", "-p", "4")
    register(lake)
    has_note, is_over = threading.Event(), threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        producer = pool.submit(produce_avro, lake, has_note, is_over)
        try:
            lake.apply(connector)
            for index, lines in enumerate(MOMENTS):
                lake.kill_worker_after(*lines)
                if index == 1:
                    register(lake, {"name": "note", "type": "string", "default": ""})
                    has_note.set()
        finally:
            is_over.set()
    want = collections.Counter(producer.result())

    def table() -> collections.Counter[tuple[str, ...]]:
        return collections.Counter(map(tuple, lake.rows("SELECT id, note FROM shop.orders")))

    def is_complete() -> bool:
        """The last batch has records in every partition."""
        return set(list(want)[-BATCH:]) <= set(table())

    until("the table has the last orders", 300, is_complete, 3, lake.explain)
    got = table()
    equal({"lost": (want - got).total(), "surplus": (got - want).total()}, {"lost": 0, "surplus": 0}, "the rows")
    return f"{want.total()} rows after {len(MOMENTS)} kills"


def as_user(lake: Lake, name: str) -> dict[str, str]:
    """Creates a user without ACLs, and returns the settings with which a sink acts as that user.

    The workers' file on Kubernetes has a reference in place of the JAAS line, and the sink copies that file to its own
    clients as it is. So they get a reference here too, through a provider that the worker does not know."""
    lake.run("moldau", "user", "create", name, stdin="a-test-password\n")
    package = "org.apache.kafka.common"
    line = f'{package}.security.scram.ScramLoginModule required username="{name}" password="a-test-password";'
    Path(lake.folder, "user").mkdir()
    Path(lake.folder, "user/sasl.jaas.config").write_text(line)
    return {"consumer.override.sasl.jaas.config": line, "iceberg.kafka.config.providers": "user",
            "iceberg.kafka.config.providers.user.class": f"{package}.config.provider.DirectoryConfigProvider",
            "iceberg.kafka.sasl.jaas.config": f"${{user:{lake.folder}/user:sasl.jaas.config}}"}


def the_sample(folder: Path, binaries: Path, install: bool) -> None:
    """Runs the sample on a secured node. Its sink acts as a user who has only the ACLs in the sample."""
    sample = ROOT / "manifests/samples/iceberg.yaml"
    connect, control, connector = yaml.safe_load_all(sample.read_text())
    lake = Lake(folder, binaries, install, ["--secure", "--connect", str(sample)])
    minio = Minio(str(folder))
    catalog = Catalog(folder, minio)
    for process in (minio, catalog, lake):
        process.start()
    lake.client["MOLDAU_PROFILE"] = f"{lake.data}/clients/moldau.properties"
    lake.run("moldau", "topic", "create", control["metadata"]["name"])
    lake.run("moldau", "topic", "create", "orders", "-p", "6")
    lake.run("moldau", "produce", "orders", "-K", " ", stdin="".join(f'{n} {{"cents": {n}}}\n' for n in range(1000)))
    addresses = {"iceberg.catalog.uri": catalog.url, "iceberg.catalog.s3.endpoint": minio.endpoint}
    connector["spec"]["config"].update({**addresses, **as_user(lake, "lake")})
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "lake-bucket"},
              "stringData": {"access-key": ACCESS_KEY, "secret-key": SECRET_KEY}}
    acls = dict(connect["spec"]["acls"])

    def allow(field: str, resource: str, *operations: str) -> None:
        lake.run("moldau", "acl", "allow", "lake", *operations, *(f"--{resource}={each}" for each in acls.pop(field)))

    allow("consume", "topic", "--consume")
    allow("produce", "topic", "--produce", "--create")
    allow("groups", "group", "--consume")
    lake.apply(secret, connector, ok=False)
    until("the sink lacks an ACL, so it is not the admin", 90, lambda: "TransactionalIdAuthorization" in lake.status(),
          1, lake.explain)
    allow("transactionalIds", "transactional-id", "--produce")
    equal(acls, {}, "the sample's ACLs that the test does not know")
    lake.apply(secret, connector)
    query = "SELECT count(*), count(DISTINCT cents) FROM lake.shop.orders"
    until("the table has 1000 rows", 300, lambda: catalog.rows(query)[0][0] >= 1000, 5, lake.explain, (CommandFailed,))
    equal(catalog.rows(query), [[1000, 1000]], "all rows and the distinct rows")
    check(any(key.endswith(".parquet") for key in minio.objects("tables/shop/orders/")), "the bucket has no data file")


def in_a_folder(test: Callable[[Path, Path, bool], object], binaries: Path, install: bool) -> object:
    with tempfile.TemporaryDirectory(prefix="moldau-iceberg-", ignore_cleanup_errors=True) as folder:
        try:
            return test(Path(folder), binaries, install)
        finally:
            kill_all()


def run_all(suite: Suite, binaries: Path, install: bool) -> None:
    for name, test in (("Iceberg's page works, also with bad records", the_page),
                       ("Iceberg has each Avro record once after kills", survives_kills),
                       ("Iceberg's sample writes to a bucket within its ACLs", the_sample)):
        suite.run(f"examples: {name}", functools.partial(in_a_folder, test, binaries, install))
