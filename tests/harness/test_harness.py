"""Tests of the harness, with shell scripts in place of nodes. `./dev test driver` runs them, each in a new folder."""

import concurrent.futures
import contextlib
import io
import re
import socket
import subprocess
import sys
from unittest import mock

from harness import deps
from harness.checks import Failed, check, equal
from harness.implicit_acks import with_all_offsets
from harness.ports import Allocator, free_port
from harness.process import Process, StartFailed, has_exited, kill_all, run
from harness.suite import Suite
from harness.transcript import new_shell
from harness.tree import ROOT
from harness.wait import TimedOut, retry_while, until, until_equal


class Script(Process):
    """It is ready when it has printed `ready`."""

    ready_within = 120

    def __init__(self, folder, text):
        super().__init__(str(folder / "log"))
        self.text = text

    def command(self):
        return ["bash", "-c", self.text]

    def is_ready(self):
        return "ready\n" in self.log()


def message_of(kind, action):
    try:
        action()
    except kind as error:
        return str(error)
    raise Failed(f"no {kind.__name__} was raised")


def test_a_wait_returns_the_first_true_value(_):
    equal(until("a value", 120, iter([None, [], "found", "late"]).__next__, every=0), "found", "the value")
    equal(until("a value", 0, lambda: 7), 7, "a value that is there when the time is already up")
    equal(retry_while({14, 15}, iter([15, 14, 3, 0]).__next__, every=0), 3, "the first other error code")


def test_a_record_without_an_offset_belongs_directly_before_the_next(_):
    equal(with_all_offsets({0: 0, 3: 3, 1: None, 2: None, 4: None, 5: 5}), {n: n for n in range(6)}, "the offsets")
    # If the broker has lost record 1, two records claim offset 0, and the comparison with the log fails.
    equal(with_all_offsets({0: 0, 1: None, 2: 1}), {0: 0, 1: 0, 2: 1}, "the offsets after a loss")
    equal(message_of(ValueError, lambda: with_all_offsets({0: 0, 1: None})),
          "record 1 was acknowledged without an offset, and no later record explains it", "the message")


def test_a_timeout_says_what_was_seen(_):
    equal(message_of(TimedOut, lambda: until("a leader", 0, lambda: int("x"), retry_on=(ValueError,),
                                             explain=lambda: "the log")),
          "a leader: not within 0 s (invalid literal for int() with base 10: 'x')\nthe log", "the message")
    equal(message_of(Failed, lambda: until_equal("the lag", 0, lambda: 3, 0)), "the lag: got 3, want 0", "the message")
    message_of(ValueError, lambda: until("a leader", 120, lambda: int("x")))


def test_runs_get_separate_ports(_):
    start = free_port(8)
    check(10_000 <= start < 20_000, f"port {start} is not below those that moldau dev and the kernel pick")
    first, second = (Allocator(range(start, start + 8), block_size=4) for _ in range(2))
    equal({first.take(4), second.take(4)}, {start, start + 4}, "the blocks of two runs")
    message_of(RuntimeError, lambda: first.take(1))


def test_a_port_in_use_is_skipped(_):
    start = free_port(2)
    with socket.create_server(("127.0.0.1", start)):
        equal(Allocator(range(start, start + 2), block_size=2).take(1), start + 1, "the port")


def test_an_earlier_start_does_not_make_a_process_ready(folder):
    script = Script(folder, "echo ready; exec sleep 600")
    script.start()
    equal(script.stop().status, -15, "the exit status")
    script.text = "echo no space; exit 3"
    equal(message_of(StartFailed, script.start), "process exited with status 3:\nno space\n", "the second start")


def test_a_process_that_was_ready_gets_the_whole_time_again(folder):
    script = Script(folder, "echo ready; exec sleep 600")
    script.start()
    script.launched_at -= 1000
    script.is_ready = iter([False, True]).__next__
    script.await_ready()
    script.kill()


def test_a_process_that_is_late_or_ignores_sigterm_is_killed(folder):
    script = Script(folder, "trap '' TERM; echo ready; exec sleep 600")
    script.start()
    equal(script.stop(0).status, "killed: it did not exit", "the status")
    script.text, script.ready_within = "exec sleep 600", 0
    check("was not ready in 0 s" in message_of(StartFailed, script.start), "the message")
    equal(script.process.returncode, -9, "the status of the late process")


def test_children_in_other_process_groups_are_killed_too(folder):
    script = Script(folder, "set -m; sleep 600 & echo $!; echo ready; wait")
    script.start()
    child = int(script.log().split()[0])
    check(not has_exited(child), "the child does not run")
    kill_all()
    check(has_exited(child) and not script.alive(), "a process is left")


def test_a_suite_counts_and_cleans_up(folder):
    suite, script = Suite("harness", only="good,bad"), Script(folder, "echo ready; exec sleep 600")
    suite.logs = folder
    with contextlib.redirect_stdout(io.StringIO()) as out:
        results = [suite.run_in_folder("good", lambda _: script.start()), suite.run("bad", lambda: equal(1, 2, "one")),
                   suite.run("other", lambda: None), suite.finish()]
    equal(results, [True, False, None, 1], "the results and the exit status")
    equal(out.getvalue().splitlines()[-1], "1 passed, 1 failed", "the count")
    equal((folder / "bad.log").read_text(), "one: got 1, want 2\n", "the report")
    check(not script.alive(), "the process has outlived its test")


def test_a_suite_without_a_test_fails(_):
    suite = Suite("harness", only="mistyped")
    with contextlib.redirect_stdout(io.StringIO()) as out:
        equal([suite.run("good", lambda: None), suite.finish()], [None, 1], "the result and the exit status")
    equal(out.getvalue(), "FAIL  harness ran no test with --only mistyped\n0 passed, 0 failed\n", "the output")


def test_a_download_is_repeated_a_few_times(folder):
    def succeed_at(attempt):
        script = f"echo >> {attempt}; test $(wc -l < {attempt}) = {attempt} && echo done"
        return deps.retried(lambda: deps.call("sh", "-c", script, cwd=folder), pauses=(0, 0))

    with contextlib.redirect_stderr(io.StringIO()):
        equal(succeed_at(3), "done\n", "the output of the last attempt")
        message_of(RuntimeError, lambda: succeed_at(4))


def test_a_cached_folder_is_filled_once_and_never_by_half(folder):
    def fill(name):
        with deps.once(str(folder / "cached")) as is_empty:
            if is_empty:
                (folder / "cached" / name).touch()
                check(name != "half", "interrupted")
        return [path.name for path in (folder / "cached").glob("[!.]*")]

    message_of(Failed, lambda: fill("half"))
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        seen = list(pool.map(fill, "abcdefgh"))
    check(len(seen[0]) == 1 and seen == [seen[0]] * 8, f"the callers saw {seen}")


def test_the_environment_sets_the_seed_and_the_timeouts(_):
    script = "from harness import sanitizer, seed; print(seed.default_seed(), sanitizer.scaled(2));"
    script += "sanitizer.check_memory(2, 1, 'the memory')"
    for name, want in ("", ("7 2\n", 1)), ("tsan", ("7 10\n", 0)):
        result = run([sys.executable, "-c", script], ok=False, cwd=ROOT / "tests",
                     env={"MOLDAU_SEED": "7", "MOLDAU_SANITIZER": name})
        equal((result.out, result.status), want, f"the output and the status with the sanitizer {name!r}")


def test_a_transcript_keeps_the_options_of_sanitizers(folder):
    with mock.patch.dict("os.environ", ASAN_OPTIONS="log_path=x"), new_shell(folder, {}) as shell:
        equal(shell.run("echo $ASAN_OPTIONS", subprocess.PIPE, None).stdout, b"log_path=x\n", "the options")


def test_an_interrupted_suite_starts_nothing_more(_):
    script = """if True:
        import signal, threading
        from harness import process, suite
        queued = threading.Event()
        def first():
            child = process.spawn(["sleep", "100"])
            queued.wait()
            while child.poll() is None and not process.interrupted.wait(1):
                signal.pthread_kill(threading.main_thread().ident, signal.SIGTERM)
            print(child.wait())
            process.spawn(["sleep", "100"]).wait()
        def tests():
            yield from [("first", first), ("second", lambda: print("second"))]
            queued.set()
        with suite.Suite("scratch") as each:
            each.run_all(tests(), 1)"""
    result = run([sys.executable, "-c", script], ok=False, cwd=ROOT / "tests")
    equal((result.status, result.out), (143, "-9\n"), "the status and the output")


def test_only_scripts_set_the_import_path(_):
    for path in sorted((ROOT / "tests").glob("*/**/*.py")):
        text = path.read_text()
        if path.parent.name != "harness" and "from harness" in text and "sys.path" in text:
            check('__name__ == "__main__"' in text and len(re.findall(r"sys\.path", text)) == 1,
                  f"{path} edits sys.path; see docs/internals/harness.md")
