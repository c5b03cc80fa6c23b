"""The dead letters of records that workers reject over HTTP, and their redrive."""

import functools
import time
from typing import Any

from harness import deps
from harness.checks import check, equal
from harness.suite import Suite
from harness.wait import until, until_equal
from security.secured_node import acl

from gateway.records_client import WITHIN, Topic, new_topic, run_script
from gateway.stack import Stack
from gateway.test_queues import Queue, described, new_queue

NAME = "errors.deadletterqueue.topic.name"
COPY = "errors.deadletterqueue.copy.record.enable"
PRINCIPAL = "moldau.share.dead.letter.principal"
ACCEPTS = "-c", "errors.deadletterqueue.group.enable=true"

# It writes one transaction for each further argument. Its start aborts the one that an earlier run has left open.
TRANSACTIONS = """
import sys, confluent_kafka
producer = confluent_kafka.Producer({"bootstrap.servers": sys.argv[1], "transactional.id": sys.argv[2],
                                     "retry.backoff.ms": 10})
producer.init_transactions(60)
for value in sys.argv[3:]:
    producer.begin_transaction()
    producer.produce(sys.argv[2], value)
    assert producer.flush(60) == 0
    if value != "open":
        getattr(producer, value + "_transaction")(60)
"""


def queue_with_letters(stack: Stack, name: str, copies: bool) -> tuple[Topic, Queue, Topic]:
    topic, queue = new_queue(stack.gateway, stack.commands, name, 1, f"{NAME}=dlq.{name}", f"{COPY}={copies}")
    return topic, queue, new_topic(stack.gateway, stack.commands, f"dlq.{name}", 1, *ACCEPTS)


def await_letters(topic: Topic, count: int) -> list[Any]:
    until_equal("the number of dead letters", WITHIN, lambda: len(topic.records()), count, every=0.02)
    return topic.records()


def headers_of(record: Any) -> dict[str, str]:
    return {header["key"]: header["value"] for header in record["headers"]}


def whole_copies(stack: Stack) -> None:
    topic, queue, letters = queue_with_letters(stack, "letters-whole", True)
    large, headers = "x" * 1_600_000, {"trace": "7", "__dlq.errors.offset": "99"}
    stack.commands.run("produce", topic.name, "-z", "gzip", "-H", "moldau-delay-ms=1",
                       *(f"-H{name}={value}" for name, value in headers.items()), lines=large + "\n")
    queue.settle("reject", *queue.take(1), reason="The invoice is missing.")
    (letter,) = await_letters(letters, 1)
    equal([headers_of(letter)[name] for name in ("__dlq.errors.message", "__dlq.errors.offset", "trace")],
          ["The invoice is missing.", "0", "7"], "the dead letter's headers")
    stack.commands.run("topic", "delete-records", topic.name, "--before", "1", "--yes")
    check("warning" not in stack.commands.run("group", "redrive", queue.group, "--yes"), "the copy is complete")
    (again,) = queue.take(1)
    equal((again["value"] == large, headers_of(again)), (True, headers), "the redriven record")


def aborted_records(stack: Stack, copies: bool) -> None:
    topic, queue, letters = queue_with_letters(stack, f"letters-aborted-{copies}", copies)
    write = functools.partial(run_script, deps.python(), TRANSACTIONS, stack.node.bootstrap, topic.name)
    redrive = functools.partial(stack.commands.run, "group", "redrive", queue.group, "--yes", code=1)
    write("abort", "commit", "open")
    until_equal("the committed records", WITHIN, topic.values, ["commit"], every=0.02)
    queue.settle("reject", *queue.take(3))
    equal([headers_of(letter).get("__dlq.moldau.aborted") for letter in await_letters(letters, 3)],
          ["true", "false", "undecided"] if copies else [None] * 3, "the outcomes while a transaction is open")
    check("an open transaction" in redrive(), "the redrive waits for the outcome")
    write()
    until_equal("the last marker", WITHIN,
                lambda: described(stack.commands, queue.group)["partitions"][0]["log_end_offset"], 6, every=0.02)
    if copies:
        stack.commands.run("topic", "delete-records", topic.name, "--before", "6", "--yes")
    said = redrive()
    equal((said.count("belongs to an aborted transaction"), said.count("was undecided")), (1, 1) if copies else (2, 0),
          "the warnings of the redrive")
    equal(topic.values(), ["commit"] * (1 if copies else 2), "the committed records")
    if copies:
        said = redrive("--from=beginning", "--send-undecided", "--skip-unverified")
        check("1 undecided dead letter may be" in said, said)
        equal(topic.values(), ["commit", "commit", "open"], "the records with the option")


def overlapping_transactions(stack: Stack) -> None:
    topic, queue, letters = queue_with_letters(stack, "letters-overlapping", True)
    other = TRANSACTIONS.replace('id": sys.argv[2]', 'id": "letters-other"')
    run_script(deps.python(), other, stack.node.bootstrap, topic.name, "open")
    run_script(deps.python(), TRANSACTIONS, stack.node.bootstrap, topic.name, "commit", "abort", "open")
    queue.settle("reject", *queue.take(4))
    equal([headers_of(letter)["__dlq.moldau.aborted"] for letter in await_letters(letters, 4)],
          ["undecided", "false", "true", "undecided"], "the outcomes behind an open transaction")


def unverified_copies(stack: Stack) -> None:
    """The originals are gone. Both have a copy as earlier releases wrote it, and the second also a current one."""
    topic, queue, letters = queue_with_letters(stack, "letters-earlier", True)
    queue.receive()
    origin = {"__dlq.errors.group": queue.group, "__dlq.errors.topic": topic.name, "__dlq.errors.partition": "0"}
    copies = [{"value": offset, "headers": {**origin, "__dlq.errors.offset": offset, **outcome}}
              for offset, outcome in (("7", {}), ("8", {}), ("8", {"__dlq.moldau.aborted": "true"}))]
    letters.add(*copies)
    done = stack.gateway.call("POST", f"/console/api/groups/{queue.group}/redrive", {"skip_unverified": True})
    equal(done["skipped"], 2, "what the console skips")
    redrive = functools.partial(stack.commands.run, "group", "redrive", queue.group, "--from=beginning", "-y", code=1)
    check("may have been aborted" in redrive("--skip-unverified"), "the skipped copy is named")
    equal(topic.values(), [], "the records with the option")
    check("--skip-unverified" in redrive(), "the warning names the option")
    equal(topic.values(), ["7"], "the records without the option")


def aborted_twin(stack: Stack) -> None:
    """After a truncation, the offset of a committed copy has an aborted record with the same contents."""
    topic, queue, letters = queue_with_letters(stack, "letters-twin", True)
    run_script(deps.python(), TRANSACTIONS, stack.node.bootstrap, topic.name, "abort")
    queue.settle("reject", *queue.take(1))
    headers = headers_of(await_letters(letters, 1)[0])
    letters.add({"value": "abort", "headers": {**headers, "__dlq.moldau.aborted": "false"}})
    said = stack.commands.run("group", "redrive", queue.group, "--yes", code=1)
    equal(said.count("belongs to an aborted transaction"), 1, "the warnings of the redrive")
    equal(topic.values(), ["abort"], "the committed copy")


def copied_topic(stack: Stack) -> None:
    """The topic gets another ID. Its first two records come back, and the third offset gets an unrelated one."""
    topic, queue, letters = queue_with_letters(stack, "letters-moved", False)
    jobs = [{"value": value, "timestamp": int(time.time() - 60) * 1000, "headers": {"trace": "7"}} for value in "abc"]
    topic.add(*jobs)
    first, _, third = queue.take(3)
    queue.settle("reject", first, third)
    earlier = headers_of(await_letters(letters, 2)[0]) | {"__dlq.errors.offset": "1"}
    del earlier["__dlq.moldau.fingerprint"]
    letters.add({"headers": earlier})
    stack.commands.run("topic", "delete", topic.name, "--yes")
    new_topic(stack.gateway, stack.commands, topic.name).add(*jobs[:2], jobs[2] | {"value": "x"})
    queue.take(3)
    redrive = functools.partial(stack.commands.run, "group", "redrive", queue.group, "--yes")
    option = "--former-topic-id=" + earlier["__dlq.moldau.topic.id"]
    check(option in redrive(code=1), "the remedy for the dead letter without a fingerprint")
    equal(topic.values(), list("abxa"), "the records without the option")
    redrive("--from=2", option)
    equal(topic.values(), list("abxab"), "the records with the option")


def refused_redrive(stack: Stack) -> None:
    """The group reads two topics, and the later one in the redrive's order has an open transaction."""
    topic, queue, letters = queue_with_letters(stack, "letters-open", False)
    plain = new_topic(stack.gateway, stack.commands, "letters-before")
    plain.post("job")
    run_script(deps.python(), TRANSACTIONS, stack.node.bootstrap, topic.name, "open")
    for each in queue, Queue(stack.gateway, plain.name, queue.group):
        each.settle("reject", *each.take(1))
    await_letters(letters, 2)
    check("an open transaction" in stack.commands.run("group", "redrive", queue.group, "--yes", code=1), "the cause")
    equal(plain.values(), ["job"], "the records of the other topic")


def circles(stack: Stack) -> None:
    """Each group's dead letters go to the next group's topic, and those of the last to the first."""
    for names in ["dlq.self"], ["dlq.ping", "dlq.pong"]:
        topics = [new_topic(stack.gateway, stack.commands, name, 1, *ACCEPTS) for name in names]
        for name, following in zip(names, names[1:] + names[:1], strict=True):
            stack.commands.run("config", "set", "group", name, f"{NAME}={following}")
        topics[0].post("job")
        for name in *names, names[0]:
            queue = Queue(stack.gateway, name, name)
            queue.settle("reject", *queue.take(1, **{"from": "earliest"}))
        until_equal("the lag", WITHIN, functools.partial(lag_of, stack, names[0]), 0, every=0.02)
        equal(sum(len(topic.records()) for topic in topics), len(names) + 1, "the job and its dead letters")


def lag_of(stack: Stack, group: str) -> Any:
    return described(stack.commands, group)["total_lag"]


def permissions(stack: Stack) -> None:
    secured, user, group = stack.secured, "letters-user", "letters-acl"
    alice, commands = secured.user("alice"), secured.commands
    secured.node.add_users(user)
    secured.node.allow(acl(user, "AlterConfigs", "group", group), acl(user, "Write", "topic", "dlq.own"))
    letters = new_topic(alice, commands, "dlq.own", 1, *ACCEPTS)
    peer = secured.node.authenticate(user)

    def configure(api: str, configs: dict[str, str], **operation: int) -> Any:
        entries = [{"Name": name, "Value": value, **operation} for name, value in configs.items()]
        resource = {"ResourceType": 32, "ResourceName": group, "Configs": entries}
        return peer.ask(api, 1, Resources=[resource])["Responses"][0]["ErrorCode"]

    def reject_in(name: str) -> None:
        """The group begins to read the topic only now."""
        new_topic(alice, commands, name).post(name)
        queue = Queue(alice, name, group)
        queue.settle("reject", *queue.take(1, **{"from": "earliest"}), reason="secret")
        until("the dead letter is blocked", WITHIN,
              lambda: f"lacks Read on topic {name}" in commands.run("group", "describe", group), every=0.02)

    for api in "AlterConfigs", "IncrementalAlterConfigs":
        equal(configure(api, {NAME: "dlq.foreign"}), 29, f"the error of {api} without Write")
    for api, code in ("AlterConfigs", 0), ("IncrementalAlterConfigs", 31):
        equal(configure(api, {"moldau.link.copied.configs": "source:1"}), code, f"the error of {api} with checksums")
        check("source:1" not in commands.run("config", "get", "group", group), "a user has set a link's checksums")
    equal(configure("AlterConfigs", {NAME: "dlq.own", COPY: "true", PRINCIPAL: "User:alice from ::1"}), 0, "the error")
    reject_in("letters-first")
    equal(letters.values(), [], "the copies without Read")
    secured.node.allow(acl(user, "Read", "topic", "letters-first"))
    await_letters(letters, 1)
    equal(configure("IncrementalAlterConfigs", {PRINCIPAL: ""}, ConfigOperation=1), 0, "the error of a deletion")
    reject_in("letters-second")
    equal(letters.values(), ["letters-first"], "the copies of one readable topic")
    commands.run("config", "set", "group", group, f"{NAME}=dlq.own")
    await_letters(letters, 2)
    commands.run("config", "set", "group", group, f"{PRINCIPAL}=User:{user}")
    reject_in("letters-third")
    equal(configure("IncrementalAlterConfigs", {COPY: "false"}), 0, "the error of disabling copies")
    _, trusted, bare = map(headers_of, await_letters(letters, 3))
    equal((trusted["__dlq.errors.message"], bare["__dlq.errors.message"], "__dlq.moldau.fingerprint" in bare),
          ("secret", "A consumer rejected the record.", False), "what is shown with and without Read")
    commands.run("config", "set", "group", group, f"{COPY}=true")
    reject_in("letters-copies-by-admin")
    commands.run("config", "set", "group", group, f"{NAME}=dlq.own", f"{COPY}=false")
    await_letters(letters, 4)
    equal(configure("IncrementalAlterConfigs", {COPY: "true"}), 0, "the error of enabling copies")
    reject_in("letters-topic-by-admin")


def run_dead_letters(suite: Suite, stack: Stack) -> None:
    if stack.is_kafka:
        return
    suite.run("dead letters: a copy has the reason, the headers and a large value", lambda: whole_copies(stack))
    suite.run("dead letters: aborted originals are not redriven", lambda: aborted_records(stack, False))
    suite.run("dead letters: aborted copies are not redriven", lambda: aborted_records(stack, True))
    suite.run("dead letters: an open transaction hides no other outcome", lambda: overlapping_transactions(stack))
    suite.run("dead letters: copies without an outcome can be skipped", lambda: unverified_copies(stack))
    suite.run("dead letters: a committed copy is sent although its offset is aborted", lambda: aborted_twin(stack))
    suite.run("dead letters: originals are recognized in a copy of their topic", lambda: copied_topic(stack))
    suite.run("dead letters: a redrive that must be repeated sends nothing", lambda: refused_redrive(stack))
    suite.run("dead letters: they do not go round in circles", lambda: circles(stack))
    suite.run("dead letters: the ACLs of whoever configured them apply", lambda: permissions(stack))
