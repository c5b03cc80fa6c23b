"""Tests groups of several Connect workers while they restart or are killed. `./dev kube test --all` runs this."""

import collections
import concurrent.futures
import contextlib
import glob
import json
import os
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from harness import deps
from harness.checks import check, equal
from harness.system_yaml import yaml
from kube import kafka_image
from kube.connect import SINK, SOURCE, Kcat, Workers, never_shown, sample, share_secret
from kube.connect_metrics import load_exporter, scraping
from kube.postgres import Postgres
from kube.steps import Resource, create_cluster, patch, wait
from kube.test_gateway import Caller
from kube.test_secured import renew
from kube.world import SYSTEM, World, ready
from observe import screen

PASSWORD = "pa55 w0rd$&\\=x"
TOPIC = "shop.public.orders"
SNAPSHOT_ROWS = 1000
# This inserts five rows per transaction until the table `stop` has a row, but for at most half an hour.
WRITER = """DO $$ BEGIN FOR round IN 1..36000 LOOP
  EXIT WHEN EXISTS (SELECT FROM stop);
  INSERT INTO orders (item) SELECT 'streamed' FROM generate_series(1, 5); COMMIT; PERFORM pg_sleep(0.05);
END LOOP; END $$"""
# With these settings, a worker needs less processor time to start.
QUICK_START = {"plugin.discovery": "service_load"}
QUICK_JAVA = "-XX:TieredStopAtLevel=1"
STRINGS = "org.apache.kafka.connect.storage.StringConverter"


def load_converter(world: World) -> str:
    """Returns the image of a plugin with RegistryConverter.java."""
    flink = glob.glob(deps.fetched("flink") + "/flink-sql-avro-confluent-registry-*.jar")
    with tempfile.TemporaryDirectory() as folder:
        classes, jar = os.path.join(folder, "classes"), os.path.join(folder, "converter.jar")
        deps.call("javac", "-nowarn", "-cp", os.pathsep.join([*flink, deps.ecosystem_lib(True) + "/*"]), "-d", classes,
                  str(Path(__file__).parent / "java/converter/RegistryConverter.java"))
        services = Path(classes, "META-INF/services")
        services.mkdir(parents=True)
        for interface in "Converter", "HeaderConverter":
            (services / f"org.apache.kafka.connect.storage.{interface}").write_text("RegistryConverter\n")
        deps.call("jar", "cf", jar, "-C", classes, ".")
        return kafka_image.load_plugin(world.lab, "converter", [jar, *flink])


def check_registry(workers: Workers, kcat: Kcat, caller: Caller, topic: str) -> None:
    """A new source, whose config does not mention the registry, registers a schema and writes its ID."""
    lines = Path(kafka_image.LICENSE).read_text().splitlines()
    workers.world.topic(workers.namespace, "demo", topic, 1)
    workers.apply_connector(topic, SOURCE, {"file": "/opt/kafka/LICENSE", "topic": topic})
    records = kcat.await_count(topic, len(lines))
    schema = caller.call("GET", f"/subjects/{topic}-value/versions/latest")["id"]
    equal(records, [f"{schema}:{line}" for line in lines], f"the records of {topic}")


def await_tasks(workers: Workers, name: str, count: int) -> None:
    """Waits until the workers themselves say that the connector's tasks run, on Pods that exist now."""
    def running() -> bool:
        addresses = {pod["status"]["podIP"] for pod in filter(ready, workers.pods())}
        tasks = (workers.rest("GET", f"/connectors/{name}/status") or {}).get("tasks", [])
        return count == sum(task["state"] == "RUNNING" and address_of(task) in addresses for task in tasks)
    # This is less than the five minutes for which Kafka by default leaves a departed worker's tasks unassigned.
    workers.wait(f"{count} tasks of {name} run", running, 200)


def address_of(task: Resource) -> str:
    return task["worker_id"].rpartition(":")[0].strip("[]")


def check_rolling_restart(workers: Workers) -> None:
    """Exactly-once is enabled in two rolling restarts, during which two workers are always ready."""
    before, fewest, phases = workers.await_pods(2), 2, []

    def is_enabled(status: Resource) -> bool:
        nonlocal fewest
        fewest = min(fewest, sum(map(ready, workers.pods())))
        phases.append(status["exactlyOnce"])
        return phases[-1] == "enabled"

    workers.patch(exactlyOnce=True)
    workers.await_status("Connect", workers.name, "exactly-once is enabled", is_enabled)
    workers.await_pods(2, before)
    equal(fewest, 2, "the fewest ready workers")
    check("preparing" in phases, f"the phases were {set(phases)}")
    await_tasks(workers, "sink", 2)


def check_renewals(workers: Workers) -> None:
    """The tasks run after the cluster's first CA has been replaced and dropped, and after a new password."""
    world, namespace = workers.world, workers.namespace
    before, certificate = workers.await_pods(2), world.secret(namespace, "demo-gateway-tls")["tls.crt"]
    renew(world, namespace, "Cluster", "demo")
    wait(world, namespace, "the gateway has a new certificate",
         lambda: world.secret(namespace, "demo-gateway-tls")["tls.crt"] != certificate)
    world.await_settled(namespace, "demo")
    patch(world, namespace, {"security": {"authority": {"overlap": "0s"}}})
    wait(world, namespace, "the workers' Secret has only the new CA",
         lambda: world.secret(namespace, f"{workers.name}-connect-user")["ca.crt"].count("BEGIN CERTIFICATE") == 1)
    before = workers.await_pods(2, before)
    await_tasks(workers, "sink", 2)
    renew(world, namespace, "User", f"{workers.name}-connect")
    workers.await_pods(2, before)
    await_tasks(workers, "sink", 2)


def group_of_workers(world: World, namespace: str) -> None:
    """Workers use the registry while they are scaled, restart for exactly-once, and get a new CA and password."""
    kafka_image.load(world.lab)
    create_cluster(world, namespace, controllers=1, security={}, gateway={}, updatePolicy={"minReadySeconds": 0})
    workers, kcat = Workers(world, namespace, "group"), Kcat(world, namespace)
    caller = Caller(world, namespace, "tests")
    workers.apply(config={"key.converter": STRINGS, "value.converter": "RegistryConverter", **QUICK_START},
                  acls={"produce": ["lines-*"], "consume": ["lines-*"]}, jvmOptions=[QUICK_JAVA],
                  plugins=[{"name": "converter", "image": {"reference": load_converter(world)}}])
    workers.await_ready()
    check_registry(workers, kcat, caller, "lines-first")
    workers.apply_connector("sink", SINK, {"topics": "lines-first", "file": "/dev/null", "value.converter": STRINGS})
    workers.wait("the source commits", lambda: workers.rest("GET", "/connectors/lines-first/offsets")["offsets"])
    first = workers.await_pods(1)
    world.lab.kubectl("scale", "-n", namespace, "connect/group", "connector/sink", "--replicas=2")
    check(first < workers.await_pods(2), "scaling replaced the first worker")
    workers.await_status("Connector", "sink", "two tasks run", lambda status: status.get("tasksRunning") == "2/2")
    check_rolling_restart(workers)
    check_renewals(workers)
    check_registry(workers, kcat, caller, "lines-last")
    equal(len(kcat.read("lines-first")), len(kcat.read("lines-last")), "the records of the source that was restarted")
    world.lab.kubectl("scale", "-n", namespace, "connect/group", "--replicas=1")
    workers.await_pods(1)
    await_tasks(workers, "sink", 2)


def apply_debezium(world: World, namespace: str) -> None:
    """Applies the sample. The Pods cannot reach Maven Central, so an image has the jars that Maven resolved here."""
    image = kafka_image.load_plugin(world.lab, "debezium", glob.glob(deps.fetched("debezium") + "/*.jar"))
    world.lab.kubectl("apply", "-n", namespace, "--dry-run=server", "--validate=strict", "-f", sample("debezium"))
    for resource in yaml.safe_load_all(Path(sample("debezium")).read_text()):
        resource["metadata"]["namespace"] = namespace
        if resource["kind"] == "Connect":
            resource["spec"]["metrics"]["exporter"] = {"image": {"reference": load_exporter(world)}}
            resource["spec"]["acls"]["consume"] = [TOPIC]
            resource["spec"] |= {"config": QUICK_START, "jvmOptions": [QUICK_JAVA],
                                 "plugins": [{"name": "debezium", "image": {"reference": image}}]}
        world.api.apply(resource)


def row_ids(kcat: Kcat) -> list[int]:
    return [json.loads(key)["id"] for key in kcat.read(TOPIC, "%k")]


def await_new_rows(workers: Workers, kcat: Kcat, database: Postgres) -> None:
    """Waits until the topic has a row that is inserted after this call."""
    newest = int(database.run("SELECT max(id) FROM orders"))
    workers.wait("new rows arrive", lambda: max(row_ids(kcat), default=0) > newest, 280)


def pod_of_task(workers: Workers) -> Resource:
    await_tasks(workers, "shop", 1)
    address = address_of(workers.rest("GET", "/connectors/shop/status")["tasks"][0])
    return next(pod for pod in workers.pods() if pod["status"].get("podIP") == address)


def kill(world: World, pod: Resource) -> None:
    """Sends SIGKILL to the Pod's container, which deleting a Pod would do only after SIGTERM."""
    container = pod["status"]["containerStatuses"][0]["containerID"].rpartition("/")[2]
    world.lab.enter(pod["spec"]["nodeName"], "ctr", "-n", "k8s.io", "tasks", "kill", "--signal", "KILL", container)


def kill_operator(world: World) -> None:
    pods = wait(world, SYSTEM, "the operator is ready", lambda: list(filter(ready, world.api.list("Pod", SYSTEM))))
    for pod in pods:
        kill(world, pod)
        world.api.delete("Pod", pod["metadata"]["name"], SYSTEM, grace=0)  # This avoids the kubelet's backoff.


def disturb(workers: Workers, kcat: Kcat, database: Postgres) -> None:
    """Kills the task's worker twice, then all workers, and then the operator in a rolling restart."""
    world, namespace = workers.world, workers.namespace
    for fault in "container", "Pod", "all workers":
        workers.await_pods(2)
        for pod in workers.pods() if fault == "all workers" else [pod_of_task(workers)]:
            kill(world, pod)
            if fault != "container":
                world.api.delete("Pod", pod["metadata"]["name"], namespace, grace=0)
        kill_operator(world)
        await_new_rows(workers, kcat, database)
    before = workers.await_pods(2)
    workers.patch(jvmOptions=[QUICK_JAVA, "-Xmx400m"])
    workers.wait("the rolling restart begins", lambda: len(workers.pods()) > 2)
    kill_operator(world)
    workers.await_pods(2, before)
    await_new_rows(workers, kcat, database)


def change_password(workers: Workers, kcat: Kcat, database: Postgres) -> None:
    """The database drops the task and wants a new password. The operator dies as soon as the Secret has it."""
    database.run(f"ALTER USER shop PASSWORD '{PASSWORD}2'")
    database.run("SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
    share_secret(workers.world, workers.namespace, "shop-database", password=PASSWORD + "2")
    kill_operator(workers.world)
    await_new_rows(workers, kcat, database)


@contextlib.contextmanager
def inserting_rows(database: Postgres) -> Iterator[None]:
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        writer = pool.submit(database.run, WRITER, timeout=3600)
        try:
            yield
        finally:
            database.run("INSERT INTO stop VALUES (true)")
        writer.result()


def check_metrics(workers: Workers, kcat: Kcat, database: Postgres) -> None:
    """Debezium's lag is the age of a row that had to wait, and every panel of the dashboard has data."""
    workers.apply_connector("copy", SINK, {"topics": TOPIC, "file": "/dev/null", "key.converter": STRINGS,
                                           "value.converter": STRINGS}, connectorName="copy: one")
    workers.patch_connector("shop", state="Stopped")
    workers.await_connector("shop")
    workers.wait("the task has ended", lambda: not workers.rest("GET", "/connectors/shop/status")["tasks"])
    began = time.monotonic()
    row = int(database.run("INSERT INTO orders (item) VALUES ('late') RETURNING id"))
    inserted = time.monotonic()
    workers.await_pods(2)
    with scraping(workers) as prometheus:
        workers.wait("the workers are scraped", lambda: len(prometheus.ask('up{connect="cdc"} == 1')) == 2)
        least_ms = 1000 * (time.monotonic() - inserted)
        workers.patch_connector("shop", state="Running")
        workers.wait("the row arrives", lambda: row in row_ids(kcat))
        lag = 'debezium_metrics_millisecondsbehindsource{connect="cdc",plugin="postgres",name="shop"} > 0'
        ((_, lag_ms),) = workers.wait("Debezium's lag is scraped", lambda: prometheus.ask(lag))
        check(least_ms - 1 <= lag_ms <= 1000 * (time.monotonic() - began), f"a lag of {lag_ms} ms after {least_ms} ms")
        chosen = {**screen.VARIABLES, "$namespace": workers.namespace, "$connect": "cdc"}
        for what, expression in screen.questions("connect", chosen).items():
            workers.wait(f"{what} has data", lambda expression=expression: prometheus.ask(expression), 90)
        for metric in "sink_record_send_total", "records_lag_max":
            check(prometheus.ask(f'kafka_connect_sink_task_{metric}{{connector="copy: one",task="0"}}'), metric)


def debezium(world: World, namespace: str) -> str:
    """Every row of a PostgreSQL table arrives once while workers and the operator are killed, and the lag shows."""
    kafka_image.load(world.lab)
    create_cluster(world, namespace, controllers=1, security={})
    database = Postgres(world, namespace, PASSWORD)
    database.run("CREATE TABLE orders (id serial PRIMARY KEY, item text); CREATE TABLE stop (now boolean); "
                 f"INSERT INTO orders (item) SELECT 'snapshot' FROM generate_series(1, {SNAPSHOT_ROWS})")
    workers, kcat = Workers(world, namespace, "cdc"), Kcat(world, namespace)
    with never_shown(workers, kcat, PASSWORD[:9]):
        share_secret(world, namespace, "shop-database", password=PASSWORD)
        apply_debezium(world, namespace)
        equal(workers.await_ready()["exactlyOnce"], "enabled", "exactly-once")
        kcat.await_count(TOPIC, SNAPSHOT_ROWS)
        with inserting_rows(database):
            await_new_rows(workers, kcat, database)  # Debezium would repeat a snapshot that is interrupted.
            disturb(workers, kcat, database)
            change_password(workers, kcat, database)
        workers.wait("the last row arrives", lambda: int(database.run("SELECT max(id) FROM orders")) in row_ids(kcat))
        check_metrics(workers, kcat, database)
        rows = {int(each) for each in database.run("SELECT id FROM orders").split()}
        equal(workers.await_connector("shop")["tasksRunning"], "1/1", "the tasks")
    counts = collections.Counter(row_ids(kcat))
    lost, doubled = sorted(rows - counts.keys()), sorted(row for row, count in counts.items() if count > 1)
    check(not lost and not doubled, f"{len(lost)} rows are lost {lost[:9]}, and {len(doubled)} doubled {doubled[:9]}")
    equal(len(counts), len(rows), "the rows in the topic")
    return f"{len(rows)} rows, none lost or doubled"


CONNECT = (("connect-workers", group_of_workers), ("debezium", debezium))
