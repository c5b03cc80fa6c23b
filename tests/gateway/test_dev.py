"""`moldau dev` runs the gateway beside its brokers, and never depends on it."""

import contextlib
import functools
import os
import re
import signal
import socket
import time
from collections.abc import Iterator
from pathlib import Path

from gateway.stack import Stack
from harness.checks import Failed, check, equal
from harness.gateway import HttpClient, basic
from harness.node import Moldau
from harness.ports import free_port
from harness.process import has_exited, run
from harness.suite import Suite
from harness.wait import until


class DevWithGateway(Moldau):
    def command(self) -> list[str]:
        return [word for word in super().command() if word != "--no-gateway"]

    def is_ready(self) -> bool:
        return "Press Ctrl-C" in self.log()

    def client(self) -> HttpClient:
        """Waits for the gateway at the URL that the greeting names."""
        client = HttpClient(int(re.findall(r"registry are at http://127.0.0.1:(\d+)", self.log())[0]))
        until("the gateway is ready", 60, lambda: client.request("GET", "/readyz").status == 200, retry_on=(OSError,))
        return client

    def gateway_pid(self) -> int:
        children = [pid for each in Path(f"/proc/{self.process.pid}/task").glob("*/children")
                    for pid in each.read_text().split()]
        return next(int(pid) for pid in children if Path(f"/proc/{pid}/comm").read_text() == "moldau-gateway\n")


@contextlib.contextmanager
def dev(stack: Stack, *flags: str) -> Iterator[DevWithGateway]:
    node = DevWithGateway(stack.new_folder(), stack.binaries / "moldau", flags=flags)
    node.start()
    try:
        yield node
    finally:
        node.kill()


@contextlib.contextmanager
def dev_without_default_port(stack: Stack) -> Iterator[DevWithGateway]:
    """Another program's socket on port 8081 serves as well as ours, unless it is closed before the node looks."""
    for _ in range(5):
        with socket.socket() as holder:
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            is_ours = False
            with contextlib.suppress(OSError):
                holder.bind(("127.0.0.1", 8081))
                holder.listen()
                is_ours = True
            with dev(stack) as node:
                if is_ours or "http://127.0.0.1:8081" not in node.log():
                    yield node
                    return
    raise Failed("other programs keep opening and closing port 8081")


def taken_default_port(stack: Stack) -> None:
    with dev_without_default_port(stack) as node:
        check("port 8081 is in use" in node.log(), node.log())
        equal(node.client().call("GET", "/subjects"), [], "the subjects")
        equal(Path(node.data, "gateway.url").read_text(), f"{node.bootstrap} {node.client().url}\n", "its address")
        pid = node.gateway_pid()
        equal(node.stop().status, 0, node.log())
        check(has_exited(pid), "the gateway outlived moldau dev")
    port = free_port()
    with socket.create_server(("127.0.0.1", port)):
        refused = run([*node.command(), "--gateway-port", port], ok=False)
    check(refused.status == 1 and f"--gateway-port {port}: the port is in use" in refused.err, refused.text())


def death_of_either(stack: Stack) -> None:
    with dev(stack, "--gateway-port", "0", "--brokers", "1", "--controllers", "1") as node:
        check("moldau dev kill broker 1" in node.log(), node.log())
        node.client()
        time.sleep(2)  # A gateway that is killed sooner is not started again.
        os.kill(node.gateway_pid(), signal.SIGKILL)
        until("the signal is reported", 30, lambda: "the gateway was killed by signal 9" in node.log())
        node.client()
        os.kill(node.gateway_pid(), signal.SIGTERM)
        until("the death is reported", 30, lambda: "the gateway has exited" in node.log())
        equal(node.stop().status, 0, node.log())
    with dev(stack, "--gateway-port", "0") as node:
        node.client()
        pid = node.gateway_pid()
        node.process.kill()
        until("the gateway has exited too", 30, lambda: has_exited(pid))


def secured_after_a_build(stack: Stack) -> None:
    with dev(stack, "--gateway-port", "0", "--secure", "--gateway-build", "true") as node:
        client = node.client()
        check("when the gateway has been built" in node.log(), node.log())
        client.call("GET", "/subjects", status=401)
        password = Path(re.findall(r"password is in (\S+)", node.log())[0]).read_text().strip()
        client.call("POST", "/subjects/s-value/versions", {"schema": '"int"'}, basic("admin", password))


def run_dev(suite: Suite, stack: Stack) -> None:
    if stack.is_kafka:
        return
    for name, test in (("a taken default port does not stop it", taken_default_port),
                       ("a killed gateway starts again; the brokers outlive it, but not the reverse", death_of_either),
                       ("with --secure the gateway needs a login", secured_after_a_build)):
        suite.run(f"dev: {name}", functools.partial(test, stack))
