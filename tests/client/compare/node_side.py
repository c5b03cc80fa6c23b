"""Sends steps to one node of a comparison, and returns responses in a form that can be compared."""

from typing import Any

from client.compare import answers, batches, messages
from client.compare.steps import Answer, Late, Run, Step
from harness import wire
from harness.wait import poll

CLOSED = {"Closed": True}
# These errors last until there is a leader or a coordinator, or until a transaction's markers are written.
TRANSIENT = {
    "LEADER_NOT_AVAILABLE",
    "NOT_LEADER_OR_FOLLOWER",
    "COORDINATOR_LOAD_IN_PROGRESS",
    "COORDINATOR_NOT_AVAILABLE",
    "NOT_COORDINATOR",
    "CONCURRENT_TRANSACTIONS",
}
TIMEOUT = 10  # The timeout is in seconds.
PAUSE = 0.003


class NodeSide:
    """An instance serves one run, so it does not know the IDs that the node generated in another."""

    def __init__(self, node: Any, area: str, seed: int) -> None:
        self.node, self.prefix = node, Run(area, seed).prefix
        self.names = answers.Names()
        self.connections: dict[str, wire.Connection] = {}
        self.pending: dict[str, Step] = {}

    def close(self) -> None:
        for connection in self.connections.values():
            connection.socket.close()

    def do(self, step: Step | Late) -> Answer:
        if isinstance(step, Late):
            return self.receive(self.pending.pop(step.by))
        if step.later:
            self.send(step)
            self.pending[step.by] = step
            return {}
        answer, is_final = poll(TIMEOUT, lambda: self.attempt(step), lambda result: result[1], every=PAUSE)
        return {} if step.quiet and is_final else answer

    def attempt(self, step: Step) -> tuple[Answer, bool]:
        """Sends a step once. Returns the answer and whether it is final."""
        names = self.names.copy()
        self.send(step)
        answer = self.receive(step)
        is_final = not answers.errors(answer) & TRANSIENT and (step.until is None or step.until(answer))
        if step.quiet or not is_final:
            self.names = names  # The number of attempts depends on timing, so it must not affect the names.
        return answer, is_final

    def send(self, step: Step) -> None:
        if step.by not in self.connections:
            self.connections[step.by] = wire.Connection(self.node, TIMEOUT)
        connection = self.connections[step.by]
        connection.correlation += 1
        body = messages.encode(
            step.api,
            step.version,
            step.body,
            self.names.real,
            lambda described: batches.encode(described, self.names.real),
        )
        key = messages.REQUESTS[step.api].key
        try:
            connection.send(wire.frame(key, step.version, body, connection.correlation, "compare"))
        except wire.Closed:
            pass  # receive() reports the closed connection.

    def receive(self, step: Step) -> Answer:
        connection = self.connections[step.by]
        try:
            correlation, data = connection.receive()
        except wire.Closed:
            connection.socket.close()
            del self.connections[step.by]
            return CLOSED
        except TimeoutError:
            connection.socket.close()
            del self.connections[step.by]
            return {"Silent": True}
        if correlation != connection.correlation:
            return {"Correlation": correlation - connection.correlation}
        decoded = messages.decode(step.api, step.version, data, batches.decode)
        return answers.normal(step, self.prefix, decoded, self.names)
