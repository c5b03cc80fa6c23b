"""This minimal client speaks TLS, performs each step of SASL separately, and sends any request as plain values."""

import base64
import hashlib
import hmac
import pathlib
import ssl
import time
import types
from collections.abc import Callable
from typing import Any

from client.compare import batches, messages
from harness import wire

Values = dict[str, Any]


def tls(trusted: pathlib.Path, own: pathlib.Path | None = None) -> ssl.SSLContext:
    context = ssl.create_default_context(cafile=trusted / "ca.crt")
    if own:
        context.load_cert_chain(own / "tls.crt", own / "tls.key")
    return context


def disconnects(action: Callable[[], Any]) -> bool:
    try:
        action()
    except (wire.Closed, ssl.SSLError, ConnectionError):
        return True
    return False


def for_version(fields: list[Any], values: Values, version: int) -> Values:
    """Returns the values without the fields that this version does not have."""
    kept = {}
    for field in fields:
        if field.name in values and field.versions.has(version):
            value = values[field.name]
            nested = field.struct and field.is_array and value
            kept[field.name] = [for_version(field.struct.fields, each, version) for each in value] if nested else value
    return kept


def records(topic: str, size: int = 1) -> Values:
    batch = {"records": [["k", "v" * size]], "time": int(time.time() * 1000)}
    return {"Name": topic, "PartitionData": [{"Index": 0, "Records": [batch]}]}


class Peer:
    def __init__(
        self, port: int, context: ssl.SSLContext | None = None, server: str = "localhost", client: str = "peer"
    ) -> None:
        self.wire, self.client = wire.Connection(types.SimpleNamespace(port=port)), client
        if context:
            self.wire.socket = context.wrap_socket(self.wire.socket, server_hostname=server)

    def frame(self, api: str, version: int, **values: Any) -> bytes:
        request = messages.REQUESTS[api]
        body = messages.encode(
            api,
            version,
            for_version(request.fields, values, version),
            lambda same: same,
            lambda each: batches.encode(each, lambda same: same),
        )
        return bytes(wire.frame(request.key, version, body, 1, self.client))

    def answer(self, api: str, version: int) -> Values:
        return dict(messages.decode(api, version, self.wire.receive()[1], len))

    def ask(self, api: str, version: int, **values: Any) -> Values:
        self.wire.send(self.frame(api, version, **values))
        return self.answer(api, version)

    def metadata(self) -> Values:
        return self.ask("Metadata", 12, Topics=None)

    def fetch(self, topic: str, **more: Any) -> Values:
        return self.ask("Fetch", 12, Topics=[{"Topic": topic, "Partitions": [{"PartitionMaxBytes": 1 << 20}]}], **more)

    def sasl_handshake(self, mechanism: str, version: int = 1) -> int:
        return int(self.ask("SaslHandshake", version, Mechanism=mechanism)["ErrorCode"])

    def token(self, text: str) -> Values:
        return self.ask("SaslAuthenticate", 1, AuthBytes=text.encode().decode("latin-1"))

    def plain(self, user: str, password: str) -> Values:
        self.sasl_handshake("PLAIN")
        return self.token(f"\0{user}\0{password}")

    def bearer(self, token: str) -> Values:
        self.sasl_handshake("OAUTHBEARER")
        answer = self.token(f"n,,\1auth=Bearer {token}\1\1")
        return self.token("\1") if answer["AuthBytes"] else answer

    def scram(self, user: str, password: str, bits: int = 512, nonce: Callable[[str], str] = str) -> Values:
        """Authenticates and returns the last response. `nonce` derives the final message's nonce from the server's."""
        self.sasl_handshake(f"SCRAM-SHA-{bits}")
        first = f"n={user.replace('=', '=3D').replace(',', '=2C')},r=mine"
        answer = self.token("n,," + first)
        if answer["ErrorCode"]:
            return answer
        told, name = dict(each.split("=", 1) for each in answer["AuthBytes"].split(",")), f"sha{bits}"
        salted = hashlib.pbkdf2_hmac(name, password.encode(), base64.b64decode(told["s"]), int(told["i"]))
        key, last = hmac.digest(salted, b"Client Key", name), f"c=biws,r={nonce(told['r'])}"
        mask = hmac.digest(hashlib.new(name, key).digest(), f"{first},{answer['AuthBytes']},{last}".encode(), name)
        return self.token(f"{last},p={base64.b64encode(bytes(a ^ b for a, b in zip(key, mask, strict=True))).decode()}")
