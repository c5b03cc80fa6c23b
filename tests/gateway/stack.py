"""The brokers and gateways of the gateway's tests."""

import contextlib
import functools
import tempfile
from collections.abc import Iterator
from pathlib import Path

from harness import deps
from harness.checks import check, equal
from harness.cluster import Commands
from harness.gateway import Gateway, HttpClient, basic
from harness.node import Kafka, Moldau, Node, Settings
from security.secured_node import PASSWORD, SecuredNode, World, acl


class Secured:
    """A broker with ACLs, and a gateway on its SASL listener. The user alice may do everything.

    `node` adds users and ACLs, and `commands` runs as a super user."""

    def __init__(self, stack: "Stack", node: SecuredNode) -> None:
        self.stack, self.node = stack, node
        self.commands = Commands(str(stack.binaries), f"127.0.0.1:{node.ports['PLAINTEXT']}")
        node.add_users("gateway")
        node.allow(*(acl("gateway", operation, "topic", "_schemas")
                     for operation in ("Read", "Write", "Create", "DescribeConfigs")))
        self.gateway = self.new_gateway()
        self.gateway.start()

    def new_gateway(self, settings: Settings | None = None, ca: str | None = None) -> Gateway:
        own = {"security.protocol": "SASL_PLAINTEXT", "sasl.username": "gateway", "sasl.password": PASSWORD}
        return self.stack.new_gateway(f"127.0.0.1:{self.node.ports['SASL_PLAINTEXT']}", own | dict(settings or {}), ca)

    def user(self, name: str) -> HttpClient:
        """Returns a client with the credentials of a user that `node.add_users` has created."""
        return self.gateway.with_headers(basic(name, PASSWORD))


class Stack:
    """`node`, `gateway` and `secured` start at their first use and are shared, so a test uses names of its own and
    stops none of them. The methods `new_*` return processes that are not yet started."""

    def __init__(self, folder: Path, binaries: Path, is_kafka: bool, long: bool) -> None:
        self.folder, self.binaries, self.is_kafka, self.long = folder, binaries, is_kafka, long
        self.cleanups = contextlib.ExitStack()

    def new_folder(self) -> str:
        return tempfile.mkdtemp(dir=self.folder)

    def new_node(self, settings: Settings | None = None) -> Node:
        """Returns one node of Moldau, or of Apache Kafka if the run is against that."""
        if self.is_kafka:
            return Kafka(self.new_folder(), deps.kafka_lib(True), settings)
        return Moldau(self.new_folder(), self.binaries / "moldau", settings)

    def new_gateway(self, bootstrap: str | None = None, settings: Settings | None = None,
                    ca: str | None = None) -> Gateway:
        return Gateway(str(self.folder), self.binaries, bootstrap or self.node.bootstrap, settings, ca)

    @functools.cached_property
    def node(self) -> Node:
        node = self.new_node()
        node.start()
        return node

    @functools.cached_property
    def gateway(self) -> Gateway:
        gateway = self.new_gateway()
        gateway.start()
        return gateway

    @functools.cached_property
    def commands(self) -> Commands:
        return Commands(str(self.binaries), self.node.bootstrap)

    @functools.cached_property
    def world(self) -> World:
        """The CA, the certificates and the signers of tokens."""
        return World(Path(self.new_folder()), self.binaries, self.is_kafka)

    @functools.cached_property
    def secured(self) -> Secured:
        # The administrator's connection must outlast the tests that do not use this node.
        node = SecuredNode(self.world, {"connections.max.idle.ms": 24 * 3_600_000})
        return Secured(self, self.cleanups.enter_context(node))

    def shared_gateways(self) -> list[Gateway]:
        """Returns the shared gateways that have been started."""
        started = vars(self)
        return [*([self.gateway] if "gateway" in started else []),
                *([self.secured.gateway] if "secured" in started else [])]


@contextlib.contextmanager
def running(gateway: Gateway) -> Iterator[Gateway]:
    """Runs a gateway for a block, and then checks that it stops cleanly."""
    gateway.start()
    try:
        yield gateway
    except BaseException:
        gateway.kill()
        raise
    stop_cleanly(gateway)


def stop_cleanly(*gateways: Gateway) -> None:
    for gateway in gateways:
        check(gateway.alive(), f"the gateway has exited:\n{gateway.log()[-3000:]}")
        equal(gateway.stop()[1], 0, f"the gateway's exit status after SIGTERM:\n{gateway.log()[-3000:]}")
