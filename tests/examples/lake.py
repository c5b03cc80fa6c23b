"""`moldau dev` with a Connect worker for Iceberg's sink, and a REST catalog whose tables are in MinIO."""

import csv
import json
import os
import re
import shutil
import signal
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from examples.example import EXAMPLES, download_dependencies, folder_of, uv_environment
from harness import deps
from harness.minio import ACCESS_KEY, REGION, SECRET_KEY, Minio
from harness.node import Moldau
from harness.ports import free_port
from harness.process import Process, Result, run
from harness.system_yaml import yaml
from harness.wait import until

CATALOG = Path(__file__).with_name("iceberg_catalog")
DUCKDB = ("duckdb==2.0.0", *(f"duckdb-extension-{name}==2.0.0" for name in ("avro", "httpfs", "iceberg")))
QUERY = ["uv", "run", "examples/iceberg/query.py"]
Document = dict[str, Any]


class Lake(Moldau):
    """It works in `folder`, which has a copy of the example. `flags` must have --connect."""

    ready_within = 900  # The first start downloads the worker and the sink.

    def __init__(self, folder: Path, binaries: Path, install: bool, flags: Sequence[str]) -> None:
        deps.require_java()
        gateway = str(free_port())
        flags = [*flags, "--connect-port", "0", "--gateway-port", gateway]
        super().__init__(str(folder), binaries / "moldau", flags=flags)
        self.before_exec = lambda: os.chdir(folder)
        self.environment.update(
            PATH=os.pathsep.join([str(binaries), folder_of("uv", install), os.environ["PATH"]]),
            **uv_environment(), AWS_EC2_METADATA_DISABLED="true",
            JAVA_TOOL_OPTIONS="-XX:TieredStopAtLevel=1")
        self.client = {**self.environment, "MOLDAU_BROKERS": self.bootstrap, "MOLDAU_CONNECT": self.data,
                       "MOLDAU_REGISTRY": f"http://127.0.0.1:{gateway}"}
        self.worker_log = Path(self.data, "connect.log")
        shutil.copytree(EXAMPLES / "iceberg", folder / "examples/iceberg")
        download_dependencies(QUERY, folder, self.environment)

    def run(self, *words: str, stdin: str | None = None, ok: bool = True) -> Result:
        return run(words, self.ready_within, stdin, ok, self.client, self.folder)

    def apply(self, *documents: Document, ok: bool = True) -> Result:
        Path(self.folder, "applied.yaml").write_text(yaml.safe_dump_all(documents))
        return self.run("moldau", "connector", "apply", "-f", "applied.yaml", ok=ok)

    def status(self) -> str:
        return self.run("moldau", "connector", "status", "orders-table", ok=False).text()

    def rows(self, query: str) -> list[list[str]]:
        """Returns no rows if the table or a column does not exist yet."""
        return list(csv.reader(self.run(*QUERY, "--csv", query, ok=False).out.splitlines()))[1:]

    def explain(self) -> str:
        return f"{self.status()}\n{self.worker_log.read_text(errors='replace')[-6000:]}"

    def kill_worker_after(self, *lines: str) -> None:
        """Sends SIGKILL as soon as the worker has logged lines that match these patterns, in this order."""
        pattern, text = re.compile(".*".join(lines), re.S), ""
        state = Path(self.data, "connect/worker.json")
        with open(self.worker_log, errors="replace") as log:
            log.seek(0, os.SEEK_END)

            def has_logged() -> bool:
                nonlocal text
                text += (news := log.read())
                return bool(news and pattern.search(text))

            until(f"the worker logs {lines}", 300, has_logged, every=0.001, explain=self.explain)
        os.kill(json.loads(state.read_text())["pid"], signal.SIGKILL)


class Catalog(Process):
    """Iceberg's reference REST catalog. Its warehouse is the bucket of a MinIO that has been started."""

    name = "the REST catalog"
    ready_within = 120

    def __init__(self, folder: Path, minio: Minio) -> None:
        super().__init__(str(folder / "catalog.log"))
        self.folder, self.minio, self.port = folder, minio, free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.environment["AWS_EC2_METADATA_DISABLED"] = "true"
        self.python = os.path.join(deps.venv("iceberg-" + DUCKDB[0].replace("==", "-"), *DUCKDB), "bin/python")
        self.jars = os.path.join(deps.CACHE, "iceberg-catalog-" + deps.digest(CATALOG / "pom.xml"))
        with deps.once(self.jars) as fill:
            if fill:
                deps.download("mvn", "-B", "-q", "-f", str(CATALOG / "pom.xml"), f"-DoutputDirectory={self.jars}",
                              "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies")

    def command(self) -> list[str]:
        return ["java", "-XX:TieredStopAtLevel=1", "-Xmx256M", "-cp", f"{self.jars}/*", str(CATALOG / "Catalog.java"),
                str(self.port), f"uri=jdbc:sqlite:{self.folder}/catalog.db", f"warehouse=s3://{self.minio.bucket}/tables",
                "io-impl=org.apache.iceberg.aws.s3.S3FileIO", f"s3.endpoint={self.minio.endpoint}",
                "s3.path-style-access=true", f"client.region={REGION}", f"s3.access-key-id={ACCESS_KEY}",
                f"s3.secret-access-key={SECRET_KEY}"]

    def is_ready(self) -> bool:
        return "The catalog is ready." in self.log()

    def rows(self, query: str) -> list[list[Any]]:
        """The catalog is named `lake` in the query."""
        server = f"127.0.0.1:{self.minio.port}"
        result = run([self.python, CATALOG / "read_table.py", self.url, server, ACCESS_KEY, SECRET_KEY, query])
        return list(json.loads(result.out))
