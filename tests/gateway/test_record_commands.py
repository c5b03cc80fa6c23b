"""What `consume`, `produce` and `topic copy` do when they are slow, interrupted or cannot finish.

test_conditions.py checks that they lose nothing. These tests check their offsets, messages and exit statuses."""

import base64
import collections
import contextlib
import functools
import gzip
import json
import os
import pty
import random
import select
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from harness import deps
from harness.checks import check, equal
from harness.suite import Suite
from harness.wait import until

from gateway.commands_client import WITHIN, Running
from gateway.stack import Stack

# It writes one record in a transaction, and ends that as the first line of its input says.
TRANSACTION = """
import sys, confluent_kafka
producer = confluent_kafka.Producer({"bootstrap.servers": sys.argv[1], "transactional.id": sys.argv[2] + "-writer",
                                     "transaction.timeout.ms": 600000, "retry.backoff.ms": 10})
producer.list_topics(sys.argv[2], 60)
producer.init_transactions(60)
producer.begin_transaction()
producer.produce(sys.argv[2], sys.argv[3])
assert producer.flush(60) == 0
print("open", flush=True)
sys.stdin.read()
(producer.abort_transaction if sys.argv[3] == "aborted" else producer.commit_transaction)(60)
"""


def filled(stack: Stack, topic: str, count: int, partitions: int = 1, size: int = 200) -> list[str]:
    values = [f"{index:0{size}}" for index in range(count)]
    stack.commands.run("topic", "create", topic, "-p", str(partitions))
    stack.commands.run("produce", topic, "-K", ":", lines="".join(f"{int(value)}:{value}\n" for value in values))
    return values


def stored(stack: Stack, topic: str) -> list[str]:
    command = [deps.kcat(False), "-q", "-b", stack.node.bootstrap, "-X", "fetch.wait.max.ms=10", "-Ce", "-t", topic]
    return sorted(subprocess.run(command, capture_output=True, text=True, check=True, timeout=WITHIN).stdout.split())


def group(stack: Stack, name: str) -> dict:
    text = stack.commands.run("group", "describe", name, "--json", code=None)
    return json.loads(text)[0] if text.startswith("[\n") else {}


def committed(stack: Stack, name: str) -> int:
    return sum(each["current_offset"] or 0 for each in group(stack, name).get("partitions", []))


@contextlib.contextmanager
def transaction(stack: Stack, topic: str, value: str) -> Iterator[None]:
    with subprocess.Popen([deps.python(), "-c", TRANSACTION, stack.node.bootstrap, topic, value], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as producer:
        equal(producer.stdout.readline(), "open\n", "the state of the transaction")
        yield


def commits_and_rebalances_while_its_output_blocks(stack: Stack) -> None:
    values = filled(stack, "blocked", 4000, partitions=2)
    with Running(stack.commands, "consume", "blocked", "-g", "blocked") as slow:
        got = [line for _ in range(10) for line in slow.read(201)]
        until("what has left the pipe is committed", WITHIN, lambda: committed(stack, "blocked") == 10)
        if stack.long:
            time.sleep(50)  # The session would have ended by now.
        got += stack.commands.run("consume", "blocked", "-g", "blocked", "-e").split("\n")
        check("warning" not in slow.said() and "still in the pipe" in slow.said(), slow.said())
    # The slow member has died with its pipe unread.
    offsets = {each["partition"]: each["current_offset"] for each in group(stack, "blocked")["partitions"]}
    for partition, offset in offsets.items():
        got += stack.commands.run("consume", "blocked", "-p", str(partition), "-o", str(offset), "-e").split()
    equal(sorted(line for line in got if line.isdigit()), values, "what was read or is not committed")


def a_member_repeats_nothing_of_a_partition_that_it_keeps(stack: Stack) -> None:
    values = filled(stack, "kept", 20, size=2)
    with Running(stack.commands, "consume", "kept", "-g", "kept", "-n", "21") as slow:
        got = slow.read(3)
        stack.commands.run("topic", "alter", "kept", "-p", "2")
        until("the member has the new partition", WITHIN, lambda: len(group(stack, "kept")["partitions"]) == 2)
        equal(committed(stack, "kept"), 1, "the committed offset")
        stack.commands.run("produce", "kept", "-p", "1", lines="new\n")
        equal((got + slow.lines(), slow.wait()), ([*values, "new"], 0), "the result")
    equal(committed(stack, "kept"), 21, "the committed offsets")


def a_member_that_stops_waiting_for_its_reader_fails(stack: Stack) -> None:
    values = filled(stack, "given-up", 20, size=2)
    with Running(stack.commands, "consume", "given-up", "-g", "given-up", "-e", "--wait-for-reader") as slow:
        got = slow.read(3)
        got += stack.commands.run("consume", "given-up", "-g", "given-up", "-e").split()
        equal((slow.wait(), [line for line in got if line.isdigit()]), (1, values), "the status and the records")
        check("group given-up is rebalancing" in slow.said(), slow.said())


def the_last_commit_covers_only_what_was_read(stack: Stack) -> None:
    filled(stack, "crashed", 100)
    with Running(stack.commands, "consume", "crashed", "-g", "crashed", "-e") as command:
        equal(len(command.read(2010)), 10, "the lines that the reader has taken")
        time.sleep(0.5)
        command.output.close()
        command.wait()
    equal(committed(stack, "crashed"), 10, "the committed offset")


def what_stays_in_a_pipeline_is_delivered_again(stack: Stack, name: str, mode: str) -> None:
    values = filled(stack, name, 20, size=2)
    command = f"{stack.commands.program} consume {name} -g {name} {mode} -e -b {stack.node.bootstrap}"
    # Each next program starts late, and dies early.
    for line in f"{command} | (sleep 6; read a; read b)", f"{{ sleep 6; read c; }} < <({command}); wait $! || true":
        subprocess.run(["bash", "-c", line], check=True, timeout=WITHIN, stderr=subprocess.DEVNULL)
    line = f"{{ sleep 4; read -u3 d; }} 3< <({command}); wait $! || true"
    subprocess.run(["bash", "-c", line], check=True, timeout=WITHIN, stderr=subprocess.DEVNULL)
    # So does this caller, which starts the command itself.
    with subprocess.Popen([*command.split(), "--wait-for-reader"], stdout=subprocess.PIPE, bufsize=0) as slow:
        check(select.select([slow.stdout], [], [], WITHIN)[0], "the slow caller has got nothing")
        time.sleep(3)
        equal(slow.stdout.read(3), b"04\n", "the slow caller's record")
    # These two callers read only after the exit.
    line = f"exec 3< <({command} -n 1); wait $!; cat <&3"
    equal(subprocess.check_output(["bash", "-c", line], timeout=WITHIN, stderr=subprocess.DEVNULL), b"05\n",
          "the shell's record")
    with subprocess.Popen(command.split(), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as late:
        equal((late.wait(WITHIN), late.stdout.read().split()), (0, values[6:]), "the caller's run")
        check("count as delivered" in late.stderr.read(), "that run has not warned")
    equal(subprocess.check_output(command.split(), timeout=WITHIN), b"", "the last run")


def a_group_commits_nothing_that_stays_in_a_pipeline(stack: Stack) -> None:
    what_stays_in_a_pipeline_is_delivered_again(stack, "piped", "")


def a_queue_acknowledges_nothing_that_stays_in_a_pipeline(stack: Stack) -> None:
    what_stays_in_a_pipeline_is_delivered_again(stack, "piped-queue", "--queue --from beginning")


def an_export_resumes_after_a_full_disk(stack: Stack) -> None:
    values = filled(stack, "limited", 1000)
    path = Path(stack.new_folder()) / "export"
    command = f"{stack.commands.program} consume limited -e -b {stack.node.bootstrap} >> {path}"
    first = subprocess.run(["sh", "-c", f"trap '' XFSZ; ulimit -f 100; {command}"], capture_output=True, text=True)
    equal(first.returncode, 1, f"the exit status ({first.stderr})")
    subprocess.run(["sh", "-c", f"{command} --resume {first.stderr.split()[-1]}"], check=True)
    equal(path.read_text().split(), values, "the file")
    stack.commands.run("topic", "delete", "limited", "--yes")
    filled(stack, "limited", 1000)
    said = stack.commands.run("consume", "limited", "-e", "--resume", first.stderr.split()[-1], code=1)
    check("has been created again" in said, said)


def workers_of_one_record_use_up_no_deliveries(stack: Stack) -> None:
    values = filled(stack, "single", 7, size=2)
    command = f"{stack.commands.program} consume single -g single --queue --from beginning -b {stack.node.bootstrap}"
    got = [subprocess.check_output(["sh", "-c", f"{command} | (read a; echo $a; sleep .2)"], text=True,
                                   stderr=subprocess.DEVNULL, timeout=WITHIN).strip() for _ in values]
    equal(got, values, "what the workers have read")


def an_export_into_a_slow_pipeline_names_both_positions(stack: Stack) -> None:
    values = filled(stack, "slow", 2000)
    with Running(stack.commands, "consume", "slow", "-e") as command:
        got = command.read(2010)
        command.interrupt()
        equal(command.wait(), 130, "the exit status")
        for printed, position in (got, command.resume_words()[1]), (got + command.lines(), command.said().split()[-1]):
            rest = stack.commands.run("consume", "slow", "-e", "--resume", position).split()
            equal(printed + rest, values, "both runs")


def a_signal_ends_a_blocked_write(stack: Stack) -> None:
    values = filled(stack, "signalled", 2000)
    with Running(stack.commands, "consume", "signalled", "-g", "signalled") as command:
        got = command.read()
        command.process.terminate()
        got += command.lines()
        equal((command.wait(), command.said()), (0, ""), "the exit status and stderr")
    check(len(got) < 1000, "the output has not blocked")
    equal(got + stack.commands.run("consume", "signalled", "-g", "signalled", "-e").split(), values, "both runs")


def a_queue_keeps_its_locks_while_its_output_blocks(stack: Stack) -> None:
    values = filled(stack, "locked", 1000)
    stack.commands.run("config", "set", "group", "locked", "share.record.lock.duration.ms=15000")
    words = ["consume", "locked", "-g", "locked", "--queue", "--from", "beginning", "-e"]
    with Running(stack.commands, *words) as command:
        got = command.read()
        time.sleep(50)
        equal((sorted(got + command.lines()), command.wait(), command.said()), (values, 0, ""), "the result")


def a_queue_says_what_another_member_holds(stack: Stack) -> None:
    values = filled(stack, "shared", 1000)
    words = ["consume", "shared", "-g", "shared", "--queue", "--from", "beginning", "-e"]
    with Running(stack.commands, *words) as holder:
        got = holder.read()
        with Running(stack.commands, *words) as other:
            got += other.lines()
            equal(other.wait(), 0, "the exit status")
            check("warning: group shared still has" in other.said(), other.said())
        filled(stack, "unshared", 1, size=1)
        equal(stack.commands.run("consume", "unshared", *words[2:]).split(), ["0"], "another topic of the group")
        equal((sorted(got + holder.lines()), holder.wait(), holder.said()), (values, 0, ""), "the result")


def an_open_transaction_is_named(stack: Stack) -> None:
    filled(stack, "held", 2)
    with transaction(stack, "held", "inside"):
        stack.commands.run("produce", "held", lines="behind\n" * 1000)
        named = "transaction held-writer is open at offset 2 of partition held-0"
        said = stack.commands.run("consume", "held", "-e")
        check(f"warning: {named}, so the records up to offset 1002 are not printed" in said, said)
        said = stack.commands.run("topic", "copy", "held", "held-copy", "--timeout", "2s", code=1)
        check(f"error: {named}, so nothing was copied" in said, said)
        waiting = stack.cleanups.enter_context(Running(stack.commands, "topic", "copy", "held", "held-copy"))
        until("the copy waits", WITHIN, lambda: named in waiting.said())
    equal((waiting.lines(), waiting.wait()), (["copied 1,003 records to held-copy"], 0), "the result")


def the_last_records_are_counted_without_markers(stack: Stack) -> None:
    filled(stack, "marked", 5, size=1)
    for value in ("committed", "aborted"):
        with transaction(stack, "marked", value):
            pass
    until("the abort is visible", WITHIN, lambda: "warning" not in stack.commands.run("consume", "marked", "-e"))
    for count, want in ((1, ["committed"]), (3, ["3", "4", "committed"]), (7, [*"01234", "committed"])):
        equal(stack.commands.run("consume", "marked", "-o", f"-{count}", "-e").split(), want, f"-o -{count}")
    stack.commands.run("topic", "delete-records", "marked", "--before", "-2", "--yes")
    equal(stored(stack, "marked"), ["4", "committed"], "what delete-records has kept")
    for words in (["group", "seek", "marked", "--topic", "marked", "--execute", "--to", "20270104"],
                  ["topic", "delete-records", "marked", "--yes", "--before", "s@20270104050000"]):
        check("give it as 2027-01-04T0" in stack.commands.run(*words, code=1), "a date in digits is refused")


def a_future_end_stops_idle_partitions(stack: Stack) -> None:
    values = filled(stack, "idle", 10, partitions=3)
    end = str(int(time.time() * 1000) + 1500)
    equal(sorted(stack.commands.run("consume", "idle", "--to", end).split()), values, "the records")
    check(time.time() * 1000 >= int(end), "the command has ended early")
    stack.commands.run("produce", "idle", "--timestamp", str(int(end) + 600_000), lines="early\n")
    check("a timestamp in the future" in stack.commands.run("consume", "idle", "--to", "now"), "a fast clock is named")


def a_group_reads_a_new_partition_from_its_beginning(stack: Stack) -> None:
    filled(stack, "grown", 3)
    with Running(stack.commands, "consume", "grown", "-g", "grown", "-o", "end", "-n", "1") as command:
        until("the group has started", WITHIN, lambda: committed(stack, "grown") == 3)
        stack.commands.run("topic", "alter", "grown", "-p", "2")
        stack.commands.run("produce", "grown", "-p", "1", lines="new\n")
        equal((command.lines(), command.wait()), (["new"], 0), "the result")


def a_copy_resumes_exactly(stack: Stack) -> None:
    values = filled(stack, "long", 150_000, partitions=3)
    stack.commands.run("topic", "create", "long-copy", "-p", "5")
    words = ["topic", "copy", "long", "long-copy"]
    with Running(stack.commands, *words) as command:
        stack.commands.run("consume", "long-copy", "-n", "1")
        command.interrupt()
        equal(command.wait(), 130 if command.resume_words() else 0, f"the exit status ({command.said()})")
        if command.resume_words():
            stack.commands.run(*words, *command.resume_words())
    counts = collections.Counter(stored(stack, "long-copy"))
    equal((len(counts), max(counts.values())), (len(values), 1), "the distinct records and the most copies")
    check("ends at offset" in stack.commands.run(*words, "--resume", "long:0:999999", code=1), "a wrong position")


def a_copy_keeps_records_that_fit_only_with_their_codec(stack: Stack) -> None:
    stack.commands.run("topic", "create", "tight", "-c", "max.message.bytes=10000")
    value = random.Random(1).randbytes(7500).hex()
    stack.commands.run("produce", "tight", "-z", "zstd", lines=f"a\n{value}\nb\n")
    stack.commands.run("topic", "copy", "tight", "tight-copy")
    equal(stored(stack, "tight-copy"), sorted(["a", value, "b"]), "the copy")


def a_position_survives_added_partitions(stack: Stack) -> None:
    filled(stack, "resumed", 40, partitions=2, size=1)
    missing = stack.commands.run("consume", "resumed", "-e", "-p", "1").split()
    stack.commands.run("topic", "create", "resumed-rest", "-p", "5")
    stack.commands.run("produce", "resumed-rest", "-K", ":", "--resume", "1,0:40,of:2",
                       lines="".join(f"{index}:{index}\n" for index in range(40)))
    equal(stored(stack, "resumed-rest"), sorted(missing), "the lines that the first run had not sent")


def a_terminal_shows_progress_and_the_quota(stack: Stack) -> None:
    path = Path(stack.new_folder()) / "lines"
    path.write_bytes(b"".join(base64.b64encode(os.urandom(750)) + b"\n" for _ in range(10_000)))
    stack.commands.run("quota", "set", "--client-id", "paced", "producer_byte_rate=700000")
    stack.commands.run("topic", "create", "paced", "-p", "1")
    ours, theirs = pty.openpty()
    with subprocess.Popen([stack.commands.program, "produce", "paced", path, "-X", "client.id=paced", "-b",
                           stack.node.bootstrap], stderr=theirs) as process, open(ours, "rb", 0) as terminal:
        os.close(theirs)
        shown = b""
        with contextlib.suppress(OSError):
            while data := terminal.read(4096):
                shown += data
    equal(process.returncode, 0, f"the exit status ({shown})")
    check(b"sending" in shown and b"MiB done" in shown and b"quota" in shown and b"health" not in shown, shown)


def doubtful_input_gets_a_warning(stack: Stack) -> None:
    path = Path(stack.new_folder()) / "rows.csv.gz"
    path.write_bytes(gzip.compress(b"a,b\n1,2\n", mtime=0))
    said = stack.commands.run("produce", "packed", str(path))
    check("rows.csv.gz is compressed with gzip, and is not unpacked" in said, said)
    path = path.with_name("day=1.txt")
    path.touch()
    check("is also a file" in stack.commands.run("produce", "packed", "-H", "a=b", str(path)), "a file as a header")
    equal(stack.commands.run("produce", "packed", "-K", ":", lines="a:1\nb\nc\n"),
          "warning: line 2 has no key delimiter, so such lines are sent whole as values\n", "the warning")


def a_signal_ends_a_blocked_report(stack: Stack) -> None:
    path = Path(stack.new_folder()) / "lines"
    path.write_text("x\n" * 300_000)
    with Running(stack.commands, "produce", "reported", str(path), "-v") as command:
        command.read()
        command.interrupt()
        command.output.readall()
        equal(command.wait(), 130, f"the exit status ({command.said()})")
        stack.commands.run("produce", "reported", str(path), *command.resume_words())
    equal(len(stored(stack, "reported")), 300_000, "the records of both runs")


def run_record_commands(suite: Suite, stack: Stack) -> None:
    tests = [commits_and_rebalances_while_its_output_blocks, a_signal_ends_a_blocked_write,
             the_last_commit_covers_only_what_was_read, an_export_resumes_after_a_full_disk,
             a_group_commits_nothing_that_stays_in_a_pipeline, a_queue_acknowledges_nothing_that_stays_in_a_pipeline,
             workers_of_one_record_use_up_no_deliveries, an_export_into_a_slow_pipeline_names_both_positions,
             a_member_repeats_nothing_of_a_partition_that_it_keeps, a_member_that_stops_waiting_for_its_reader_fails,
             an_open_transaction_is_named, the_last_records_are_counted_without_markers,
             a_future_end_stops_idle_partitions, a_group_reads_a_new_partition_from_its_beginning,
             a_copy_resumes_exactly, a_copy_keeps_records_that_fit_only_with_their_codec,
             a_position_survives_added_partitions, a_terminal_shows_progress_and_the_quota,
             doubtful_input_gets_a_warning, a_signal_ends_a_blocked_report,
             a_queue_says_what_another_member_holds, *[a_queue_keeps_its_locks_while_its_output_blocks] * stack.long]
    named = [(f"record commands: {test.__name__.replace('_', ' ')}", functools.partial(test, stack)) for test in tests]
    if any(suite.wants(name) for name, _ in named):
        check(stack.commands, "the node has not started")
        suite.run_all(named, len(named))
