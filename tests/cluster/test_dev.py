"""`moldau dev --brokers 3 --controllers 3` and the commands over a cluster, as a person uses them: nodes are
killed and restarted by command, health tells it, partitions move, a broker is drained; nothing outlives the
foreground."""

import json
import os
import re
import signal
import subprocess
import tempfile
import time

from harness import deps
from harness.checks import Failed, check, equal
from harness.dev import THREE_AND_THREE, Dev
from harness.kafka_tools import REASSIGN, kafka_tool
from harness.process import has_exited, stat_fields
from harness.sanitizer import scaled
from harness.wait import until, until_equal


def alive(pid):
    return stat_fields(pid)[:1] not in ([], ["Z"])


def look_at_list(dev):
    members = dev.members()
    equal([(each["role"], each["id"]) for each in members],
          [("broker", 1), ("broker", 2), ("broker", 3), ("controller", 1), ("controller", 2), ("controller", 3)], "dev.json")
    for each in members:
        broker = each["role"] == "broker"
        check(alive(each["pid"]), f"{each} does not run")
        equal(os.path.basename(os.readlink(f"/proc/{each['pid']}/exe")), f"moldau-{each['role']}", "its program")
        equal([each[key] is not None for key in ("kafka", "internal", "http", "grpc")],
              [broker, broker, True, not broker], f"addresses of {each}")
        check(os.path.getsize(each["log"]) > 0, f"nothing in {each['log']}")
    equal(dev.member("broker", 1)["kafka"], f"127.0.0.1:{dev.port}", "broker 1")
    equal(len({each["pid"] for each in members}), 6, "processes")
    check("ready" in dev.dev("list"), "dev list")
    with open(dev.member("broker", 2)["log"]) as log:
        tail = dev.dev("logs", "broker", "2", "-n", "2")
        check(tail.count("\n") == 2 and tail in log.read(), f"dev logs: {tail}")
    equal([line.split("|")[0].strip() for line in dev.dev("logs", "controller", "-n", "1").splitlines()],
          ["controller 1", "controller 2", "controller 3"], "prefixes of dev logs")


def lose_a_broker(dev):
    dev.create_topic("orders", 6, 3)
    dev.await_healthy()
    before = dev.member("broker", 2)
    dev.dev("kill", "broker", "2")
    check(not alive(before["pid"]), "broker 2 is still there")
    until("the foreground tells it", 5, lambda: "broker 2 died: killed by signal 9" in dev.log())
    equal(dev.member("broker", 2)["pid"], None, "pid of who is down")
    found = until("health tells it", 15, lambda: dev.finding("broker-away"))
    equal(found["broker"], 2, "who is away")
    until("health tells what that means", 15, lambda: dev.finding("under-replicated"))
    dev.run("cluster", "health", code=1)
    rows = [line.split()[:2] for line in dev.run("top", code=1).splitlines()]
    check(["2", "down"] in rows and ["1", "up"] in rows, f"top: {rows}")
    refusal = dev.run("broker", "may-restart", "1", code=1).splitlines()
    check(len(refusal) == 3 and refusal[1].startswith("  6 partitions: ") and "orders-5" in refusal[2], refusal)
    time.sleep(1)
    equal(dev.member("broker", 2)["pid"], None, "it stays down")
    dev.dev("restart", "broker", "2")
    after = dev.member("broker", 2)
    check(after["pid"] not in (None, before["pid"]), "a new process")
    equal({k: after[k] for k in ("kafka", "internal", "http", "log")},
          {k: before[k] for k in ("kafka", "internal", "http", "log")}, "what is kept")
    dev.await_healthy()
    dev.run("cluster", "health")


def lose_controllers(dev):
    leader = json.loads(dev.run("quorum", "status", "--json"))["leader"]
    dev.dev("kill", "controller", str(leader))
    found = until("health tells it", 20, lambda: dev.finding("controller-away"))
    check(f"Controller {leader} " in found["message"], found["message"])
    other = leader % 3 + 1
    dev.dev("kill", "controller", str(other))
    def names_both(text):
        return all(f"controller {each} at {dev.member('controller', each)['grpc']} is unreachable" in text for each in (leader, other))
    until("health names both", 30, lambda: names_both((dev.finding("no-controller") or {}).get("message", "")))
    status = dev.attempt("quorum", "status")
    check(status.returncode == 1 and names_both(status.stderr) and "Admin/" not in status.stderr, status.stderr)
    dev.dev("kill", "broker", "2")
    restart = subprocess.run([dev.binary, "dev", "restart", "broker", "2", "--timeout", "1s", "--data-dir", dev.data],
                             capture_output=True, text=True, timeout=60)
    check(restart.returncode == 1 and re.search(r"is not ready after 1s: \w", restart.stderr), restart.stderr)
    dev.dev("restart", "controller", str(other), "--no-wait")
    dev.dev("restart", "controller", str(leader))
    dev.await_healthy()


def freeze_a_broker(dev):
    dev.dev("pause", "broker", "3")
    until("health tells it", 20, lambda: dev.finding("broker-away"))
    dev.dev("resume", "broker", "3")
    dev.await_healthy()


def find(folder, name):
    return [os.path.join(at, name) for at, folders, _ in os.walk(folder) if name in folders]


def move_partitions(dev):
    dev.create_topic("moved", 2, 1)
    dev.run("partition", "move", "moved", "--to", "3,2")
    until_equal("replicas", 20, lambda: [each["replicas"] for each in json.loads(
        dev.run("partition", "list", "moved", "--json"))], [[3, 2], [2, 3]])
    dev.run("partition", "elect")
    until("preferred leaders", 20, lambda: [each["leader"] for each in json.loads(
        dev.run("partition", "list", "moved", "--json"))] == [3, 2])
    # A replica leaves a broker, comes back and leaves again before what it left the first time is deleted.
    dev.create_topic("wandering", 1, 1)
    for to in ("1", "2", "1", "2", "1"):
        dev.run("partition", "move", "wandering", "--to", to)
    logs = os.path.join(os.path.dirname(dev.member("broker", 2)["log"]), "data")
    check(os.path.isdir(logs), f"{logs}: {os.listdir(os.path.dirname(logs))}")
    until("the replica has left broker 2", 20, lambda: not find(logs, "wandering-0"))
    check(json.loads(dev.run("balance", "status", "--json")).keys() >= {"balanced", "moves_under_way"}, "balance")
    dev.run("broker", "may-restart", "1")


def change_replication(dev):
    def replicas():
        return [each["replicas"] for each in json.loads(dev.run("partition", "list", "copies", "--json"))]
    dev.create_topic("copies", 3, 1)
    dev.run("produce", "copies", "-K", ":", lines="".join(f"{n}:{n}\n" for n in range(30)))
    dev.run("topic", "alter", "copies", "-r", "4", code=1)
    before = replicas()
    dev.run("topic", "alter", "copies", "-r", "3")
    until("three replicas, the old one first", 20, lambda: [(each[:1], len(each)) for each in replicas()] == [(each, 3) for each in before])
    dev.run("topic", "alter", "copies", "-r", "1", code=2)
    dev.run("topic", "alter", "copies", "-r", "1", "--yes")
    until("one replica", 20, lambda: replicas() == before)
    equal(len(dev.run("consume", "copies", "-e").split()), 30, "records")


def send_past_an_offline_partition(dev):
    """An import that fails with some partitions ahead of others resumes without a gap or a duplicate."""
    dev.create_topic("import", 2, 1)
    dev.run("partition", "move", "import", "0", "--to", "1")
    dev.run("partition", "move", "import", "1", "--to", "3")
    dev.run("group", "seek", "importers", "--topic", "import", "--to", "0", "--execute")
    dev.dev("stop", "broker", "3")
    lines = "".join(f"{n}:{n}\n" for n in range(200))
    failed = dev.attempt("produce", "import", "-K", ":", "--timeout", "3s", lines=lines)
    position = re.search(r"--resume (\d+,0:\d+,of:2) ", failed.stderr)
    check(failed.returncode == 1 and position, failed.stderr)
    described = dev.run("group", "describe", "importers")
    check(re.search(r"Total lag +at least \d+ \(unknown for 1 unavailable partition\)", described), described)
    dev.dev("restart", "broker", "3")
    dev.await_healthy()
    dev.run("produce", "import", "-K", ":", "--resume", position[1], lines=lines)
    equal(sorted(map(int, dev.run("consume", "import", "-e").split())), list(range(200)), "records")


def drain_a_broker(dev):
    dev.create_topic("drained", 4, 2)
    dev.run("topic", "delete", "orders", "--yes")  # three replicas have nowhere else to go
    dev.run("broker", "drain", "2")
    until_equal("broker 2", 20, lambda: [(each["draining"], each["replicas"]) for each in json.loads(
        dev.run("broker", "list", "--json")) if each["id"] == 2], [(True, 0)])
    dev.run("broker", "remove", "2", "--yes", code=1)  # it runs
    dev.run("broker", "resume", "2")
    dev.run("balance", "start")


def verify_replicas(dev, topic):
    """Kafka's tool reads every replica as a consumer and compares them; it goes on for ever, so only its first words
    are heard."""
    command = ["timeout", "60", "java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", os.path.join(deps.kafka_lib(True), "*"),
               "org.apache.kafka.tools.ReplicaVerificationTool", "--broker-list", dev.all_brokers(), "--topics-include", topic,
               "--report-interval-ms", "500"]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as tool:
        said = []
        for line in tool.stdout:
            said.append(line)
            if "max lag" in line:
                break
        tool.terminate()
    check(said and "max lag is 0 for partition" in said[-1], "ReplicaVerificationTool: " + "".join(said)[-1500:])


def kafka_tools(dev):
    dev.create_topic("tools", 2, 1)
    status = kafka_tool(dev.all_brokers(), "MetadataQuorumCommand", "describe", "--status")
    leader = json.loads(dev.run("quorum", "status", "--json"))["leader"]
    check(f"LeaderId:               {leader}\n" in status, status)
    for each in dev.members():
        check(each["grpc"] is None or f"CONTROLLER://{each['grpc']}" in status, status)
    plan = os.path.join(dev.folder, "reassign.json")
    with open(plan, "w") as file:
        json.dump({"version": 1, "partitions": [{"topic": "tools", "partition": 0, "replicas": [3, 1]},
                                                {"topic": "tools", "partition": 1, "replicas": [2, 3]}]}, file)
    told = kafka_tool(dev.all_brokers(), REASSIGN, "--reassignment-json-file", plan, "--execute")
    check("Successfully started partition reassignments for tools-0,tools-1" in told, told)
    until("verified", 30, lambda: kafka_tool(
        dev.all_brokers(), REASSIGN, "--reassignment-json-file", plan, "--verify").count("is completed") == 2)
    check("No partition reassignments" in kafka_tool(dev.all_brokers(), REASSIGN, "--list"), "left over")
    kafka_tool(dev.all_brokers(), "LeaderElectionCommand", "--election-type", "preferred", "--all-topic-partitions")
    until_equal("replicas and leaders", 20, lambda: [(each["replicas"], each["leader"]) for each in json.loads(
        dev.run("partition", "list", "tools", "--json"))], [([3, 1], 3), ([2, 3], 2)])
    dev.await_healthy()
    equal(kafka_tool(dev.all_brokers(), "TopicCommand", "--describe", "--under-replicated-partitions"), "", "under-replicated")
    dev.run("produce", "tools", lines="one\ntwo\nthree\n")
    verify_replicas(dev, "tools")


def outlive_nobody(dev):
    pids = [each["pid"] for each in dev.members()]
    dev.process.kill()
    dev.process.wait()
    until("the nodes end with the foreground", 5, lambda: all(map(has_exited, pids)))
    before = dev.members()
    dev.flags = ["--brokers", "3"]
    dev.start()
    keys = ("id", "role", "kafka", "internal", "http", "grpc", "log")
    equal([[each[k] for k in keys] for each in dev.members()], [[each[k] for k in keys] for each in before], "kept")
    dev.await_healthy()
    check("moved" in dev.run("topic", "list"), "the data is there")
    pids = [each["pid"] for each in dev.members()]
    began = time.monotonic()
    dev.process.send_signal(signal.SIGINT)
    equal(dev.process.wait(scaled(60)), 0, "exit code after Ctrl-C:\n" + dev.log()[-2000:])
    check(not any(map(alive, pids)), "somebody is left")
    check("killed" not in dev.log(), dev.log()[-2000:])
    equal([each["pid"] for each in dev.members()], [None] * 6, "dev.json at the end")
    return f"ended in {time.monotonic() - began:.1f} s"


TESTS = (("six processes and dev.json", look_at_list), ("a broker is killed and comes back", lose_a_broker),
         ("controllers are killed and come back", lose_controllers), ("a broker is frozen", freeze_a_broker),
         ("partitions move", move_partitions), ("a broker is drained", drain_a_broker),
         ("the replication factor changes", change_replication),
         ("an import resumes after an offline partition", send_past_an_offline_partition),
         ("Kafka's own tools", kafka_tools),
         ("nothing outlives the foreground", outlive_nobody))


def run_dev(suite, binaries):
    """One cluster for all tests, in order."""
    if not any(suite.wants(f"dev: {name}") for name, _ in TESTS):
        return
    with tempfile.TemporaryDirectory(prefix="moldau-dev-") as folder:
        dev = Dev(folder, os.path.join(binaries, "moldau"), flags=THREE_AND_THREE)
        try:
            dev.start()
            for name, test in TESTS:
                if suite.run(f"dev: {name}", lambda test=test: test(dev)) is False:
                    print(dev.log()[-3000:])
        except Failed as failure:
            suite.report("dev: starts", "FAIL", str(failure), 0)
        finally:
            dev.kill()
