"""Runs Moldau or Apache Kafka with the same settings: a listener of each kind, every SASL mechanism, and ACLs.

The administrator uses the plaintext listener."""

import hashlib
import pathlib
import tempfile
import time
from typing import Any

from harness import deps, node as nodes
from harness.checks import check, equal
from harness.ports import free_port
from harness.wait import until
from security import keys
from security.peer import Peer, Values, tls

PASSWORD = "open-sesame"
MECHANISMS = ["SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN", "OAUTHBEARER"]
RESOURCES = {"topic": 2, "group": 3, "cluster": 4, "transaction": 5}
OPERATIONS = {
    "All": 2,
    "Read": 3,
    "Write": 4,
    "Create": 5,
    "Delete": 6,
    "Alter": 7,
    "Describe": 8,
    "ClusterAction": 9,
    "DescribeConfigs": 10,
    "AlterConfigs": 11,
    "IdempotentWrite": 12,
}
SECURITY = "org.apache.kafka.common.security"
MODULES = {
    "SCRAM-SHA-256": "scram.Scram",
    "SCRAM-SHA-512": "scram.Scram",
    "PLAIN": "plain.Plain",
    "OAUTHBEARER": "oauthbearer.OAuthBearer",
}


def acl(user: str, operation: str, resource: str, name: str = "*", allow: bool = True, host: str = "*") -> Values:
    name = "kafka-cluster" if resource == "cluster" else name
    is_prefix = name != "*" and name.endswith("*")
    return {
        "ResourceType": RESOURCES[resource],
        "ResourceName": name[:-1] if is_prefix else name,
        "ResourcePatternType": 4 if is_prefix else 3,
        "Principal": f"User:{user}",
        "Host": host,
        "Operation": OPERATIONS[operation],
        "PermissionType": 3 if allow else 2,
    }


def credential(user: str, bits: int = 512, password: str = PASSWORD) -> Values:
    salted = hashlib.pbkdf2_hmac(f"sha{bits}", password.encode(), b"salt", 4096).decode("latin-1")
    return {"Name": user, "Mechanism": bits // 256, "Iterations": 4096, "Salt": "salt", "SaltedPassword": salted}


class World:
    """This holds the options and the keys of a test run."""

    def __init__(
        self, folder: pathlib.Path, binaries: pathlib.Path, is_kafka: bool = False, runs_all: bool = False
    ) -> None:
        self.folder, self.binaries, self.is_kafka, self.runs_all = folder, binaries, is_kafka, runs_all
        self.moldau = binaries / "moldau"
        self.ca = keys.certificate(folder / "ca", "/CN=authority")
        self.server = self.server_certificate(folder / "server")
        self.alice = keys.certificate(folder / "alice", "/O=Acme/CN=Alice", self.ca)
        self.signer, self.ec_signer = keys.Signer(folder, "rsa"), keys.Signer(folder, "ec")
        (folder / "jwks").write_text(keys.key_set(self.signer, self.ec_signer))

    def server_certificate(self, folder: pathlib.Path) -> pathlib.Path:
        return keys.certificate(folder, "/CN=server", self.ca, "DNS:localhost,IP:127.0.0.1")

    def new_folder(self) -> pathlib.Path:
        return pathlib.Path(tempfile.mkdtemp(dir=self.folder))


class SecuredNode:
    """The node runs while this is used as a context. A setting of None is left out."""

    def __init__(self, world: World, more: Values | None = None) -> None:
        self.world = world
        self.ports = {name: free_port() for name in ("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL")}
        settings = {key: value for key, value in (self.settings() | (more or {})).items() if value is not None}
        folder = str(world.new_folder())
        self.node: Any = (
            self.kafka(folder, settings) if world.is_kafka else nodes.Moldau(folder, world.moldau, settings)
        )
        self.node.port = self.ports["PLAINTEXT"]

    def settings(self) -> Values:
        settings = {
            "listeners": ",".join(f"{name}://127.0.0.1:{port}" for name, port in self.ports.items()),
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:ANONYMOUS",
            "offsets.topic.num.partitions": 1,
            "transaction.state.log.num.partitions": 1,
            "ssl.keystore.type": "PEM",
            "ssl.keystore.location": self.world.server / "both.pem",
            "ssl.truststore.type": "PEM",
            "ssl.truststore.location": self.world.ca / "ca.crt",
            "ssl.client.auth": "required",
            "ssl.principal.mapping.rules": "RULE:^CN=([^,]*),O=Acme$/$1/L,DEFAULT",
            "sasl.enabled.mechanisms": ",".join(MECHANISMS),
            "sasl.oauthbearer.jwks.endpoint.url": f"file://{self.world.folder}/jwks",
            "sasl.oauthbearer.expected.issuer": keys.ISSUER,
            "sasl.oauthbearer.expected.audience": keys.AUDIENCE,
        }
        options = {"PLAIN": f'user_alice="{PASSWORD}"', "OAUTHBEARER": 'unsecuredLoginStringClaim_sub="unused"'}
        for prefix in "listener.name.sasl_plaintext", "listener.name.sasl_ssl":
            for mechanism, module in MODULES.items():
                jaas = f"{SECURITY}.{module}LoginModule required {options.get(mechanism, '')};"
                settings[f"{prefix}.{mechanism.lower()}.sasl.jaas.config"] = jaas
            validator = f"{SECURITY}.oauthbearer.OAuthBearerValidatorCallbackHandler"
            settings[f"{prefix}.oauthbearer.sasl.server.callback.handler.class"] = validator
        return settings

    def kafka(self, folder: str, settings: Values) -> Any:
        controller = f"127.0.0.1:{free_port()}"
        own = {
            "advertised.listeners": settings["listeners"],
            "listeners": f"{settings['listeners']},CONTROLLER://{controller}",
            "controller.quorum.voters": f"1@{controller}",
            "listener.security.protocol.map": ",".join(["CONTROLLER:PLAINTEXT", *(f"{n}:{n}" for n in self.ports)]),
        }
        node: Any = nodes.Kafka(folder, deps.kafka_lib(True), settings | own)
        allowed = f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file://{self.world.folder}/jwks"
        node.environment["JAVA_TOOL_OPTIONS"] = allowed
        return node

    def __enter__(self) -> "SecuredNode":
        self.node.start()
        self.admin = self.peer("PLAINTEXT")
        self.add_users("alice")
        self.allow(*(acl("alice", "All", resource) for resource in RESOURCES))
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        status = self.node.stop().status
        if failure and not self.world.is_kafka:
            print(self.node.log()[-1200:])
        check(status in (0, 143), f"the node exited with status {status}")
        check(PASSWORD not in self.node.log(), "a password is in the log")

    def peer(self, listener: str = "SASL_SSL", own: pathlib.Path | None = None, client: str = "peer") -> Peer:
        context = tls(self.world.ca, own) if listener.endswith("SSL") else None
        return Peer(self.ports[listener], context, client=client)

    def authenticate(self, user: str = "alice", client: str = "peer") -> Peer:
        peer = self.peer(client=client)
        equal(peer.scram(user, PASSWORD)["ErrorCode"], 0, f"the authentication of {user}")
        return peer

    def change(self, api: str, version: int, **values: Any) -> Values:
        """Sends a request as the administrator. Kafka responds before its broker has applied the change."""
        answer = self.admin.ask(api, version, **values)
        time.sleep(0.3 if self.world.is_kafka else 0)
        return answer

    def add_users(self, *users: str) -> None:
        for bits in 256, 512:
            self.change("AlterUserScramCredentials", 0, Upsertions=[credential(each, bits) for each in users])

    def allow(self, *acls: Values) -> None:
        self.change("CreateAcls", 3, Creations=acls)

    def add_topic(self, name: str) -> str:
        self.admin.ask("CreateTopics", 7, Topics=[{"Name": name, "NumPartitions": 1, "ReplicationFactor": 1}])
        until(name, 30, lambda: not self.admin.fetch(name)["Responses"][0]["Partitions"][0]["ErrorCode"], every=0.02)
        return str(self.admin.ask("Metadata", 12, Topics=[{"Name": name}])["Topics"][0]["TopicId"])

    def metric(self, name: str) -> float:
        lines = self.node.get("/metrics", timeout=10).splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(name))
