"""Links to sources that need TLS and SASL, from a cluster that is secured itself."""

import functools
from pathlib import Path
from typing import Any

from gateway.test_queues import Queue
from harness.checks import check, equal
from harness.gateway import HttpClient, basic
from harness.link import TIMEOUT, Link, Sites
from harness.node import Moldau
from harness.ports import free_port
from harness.process import run
from harness.suite import Suite
from harness.wait import until
from security import keys
from security.secured_node import PASSWORD, SecuredNode, World, acl, credential

ODD_PASSWORD = ' se"cr\\et;='  # It needs the escapes of both JAAS and Java's properties.


def jaas(user: str, password: str) -> str:
    quoted = password.replace("\\", "\\\\").replace('"', '\\"')
    return f'org.apache.kafka.common.security.scram.ScramLoginModule required username="{user}" password="{quoted}";'


class SecuredLink(Link):
    """The link "old" of a `moldau dev --secure`, which runs while this is used as a context."""

    def __init__(self, sites: Sites, source: SecuredNode, *flags: str) -> None:
        self.source, self.world = source, source.world
        self.directory = Path(sites.new_folder())
        settings = {"moldau.link.credentials.dir": self.directory}
        self.target = Moldau(sites.new_folder(), self.world.moldau, settings, flags=["--secure", *flags])
        self.at_source = sites.commands(f"127.0.0.1:{source.ports['PLAINTEXT']}")
        sites.made += [self.target, source.node]
        super().__init__(sites.binaries, self.target.bootstrap, "old")
        self.outputs = ""
        (self.directory / "ca.crt").write_bytes((self.world.ca / "ca.crt").read_bytes())

    def __enter__(self) -> "SecuredLink":
        self.target.start()
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        """No secret may be in what the commands printed, in the logs, or in the data directory."""
        if failure:
            return
        self.run("status", "--wide", code=None)
        equal(self.target.stop().status, 0, "the target's exit status")
        places = {"the output": self.outputs.encode(), "the log": self.target.whole_log().encode()}
        places |= {str(path): path.read_bytes() for path in Path(self.target.data).rglob("*") if path.is_file()}
        key = (self.world.alice / "tls.key").read_text().splitlines()[2]
        for place, content in places.items():
            for secret in PASSWORD, 'se"cr', 'se\\"cr', "wrong-word", key:
                check(secret.encode() not in content, f"{place} has the secret {secret}")

    def here(self, *words: str) -> Any:
        result = run([self.program, *words, "--profile", Path(self.target.data) / "clients/moldau.properties"],
                     timeout=2 * TIMEOUT, ok=False, env={"MOLDAU_BROKERS": self.bootstrap})
        self.outputs += result.out + result.err
        return result

    def attempt(self, verb: str, *words: str) -> Any:
        return self.here("link", verb, self.name, *words)

    def write_credentials(self, properties: dict[str, object]) -> None:
        """Replaces the file at once, as Kubernetes does."""
        escaped = {key: str(value).replace("\\", "\\\\").replace("\n", "\\n") for key, value in properties.items()}
        draft = self.directory / "draft"
        draft.write_text("".join(f"{key}={value}\n" for key, value in escaped.items()))
        draft.replace(self.directory / "old.properties")

    def use_scram(self, user: str, password: str) -> None:
        self.write_credentials({"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512",
                                "sasl.jaas.config": jaas(user, password), "ssl.truststore.location": "ca.crt"})

    def options(self, listener: str = "SASL_SSL") -> list[str]:
        return ["--source", f"127.0.0.1:{self.source.ports[listener]}", "--credentials", "old"]

    def await_copy(self, topic: str, line: str) -> None:
        self.at_source.run("produce", topic, lines=line + "\n")
        self.until(f"the copy of {line}", lambda: line in self.here("consume", topic, "--exit-at-end").out.split())

    def await_acl(self, user: str, is_present: bool = True) -> None:
        self.until(f"the ACL of {user}", lambda: (user in self.here("acl", "list").out) == is_present)


def set_password(source: SecuredNode, user: str, password: str) -> None:
    source.change("AlterUserScramCredentials", 0, Upsertions=[credential(user, 512, password)])

    def is_accepted() -> bool:
        return bool(source.peer().scram(user, password)["ErrorCode"] == 0)

    until(f"the password of {user}", TIMEOUT, is_accepted)


def new_source(sites: Sites, is_kafka: bool = False) -> SecuredNode:
    return SecuredNode(World(Path(sites.new_folder()), sites.binaries, is_kafka))


def mirror_with_scram(sites: Sites, is_kafka: bool = False, flags: tuple[str, ...] = ()) -> None:
    with new_source(sites, is_kafka) as source, SecuredLink(sites, source, *flags) as link:
        set_password(source, "alice", ODD_PASSWORD)
        source.add_topic("orders")
        source.allow(acl("reader", "Read", "topic", "orders"))
        create = ["create", *link.options(), "--topics", "*", "--groups", "*"]
        check("old.properties: No such file" in link.run(*create, code=1), "the missing file is named")
        link.use_scram("alice", "wrong-word")
        check("authentication" in link.run(*create, code=1).lower(), "the wrong password is explained")
        link.use_scram("alice", ODD_PASSWORD)
        link.run(*create)
        link.await_copy("orders", "first")
        link.await_acl("reader")
        link.until("a verification", lambda: link.json("verify")["batches"] == 1)


def use_each_kind_of_credentials(sites: Sites) -> None:
    with new_source(sites) as source, SecuredLink(sites, source) as link:
        alice, ca = link.world.alice, {"ssl.ca.location": "ca.crt"}
        source.add_topic("orders")
        keys.openssl("pkcs12", "-export", "-in", alice / "both.pem", "-out", link.directory / "alice.p12",
                     "-passout", f"pass:{PASSWORD}")
        (link.directory / "token").write_text(link.world.signer.token("alice"))
        kinds: list[tuple[str, dict[str, object]]] = [
            ("SSL", {"ssl.truststore.certificates": (alice / "ca.crt").read_text(),
                     "ssl.keystore.certificate.chain": (alice / "tls.crt").read_text(),
                     "ssl.keystore.key": (alice / "tls.key").read_text()}),
            ("SSL", {**ca, "ssl.keystore.location": "alice.p12", "ssl.keystore.password": PASSWORD}),
            ("SASL_SSL", {**ca, "sasl.mechanism": "PLAIN", "sasl.jaas.config": jaas("alice", PASSWORD)}),
            ("SASL_SSL", {**ca, "sasl.mechanism": "OAUTHBEARER", "sasl.token.file": "token"}),
            ("SASL_PLAINTEXT", {"sasl.mechanism": "SCRAM-SHA-256", "sasl.username": "alice",
                                "sasl.password": PASSWORD}),
        ]
        for number, (listener, properties) in enumerate(kinds):
            link.write_credentials({"security.protocol": listener, **properties})
            link.run("update" if number else "create", *link.options(listener), "--topics", "*")
            link.await_copy("orders", f"record-{number}")
        refusals: list[tuple[dict[str, object], str]] = [
            ({"security.protocol": "SSL"}, "name the source's CA"),
            (ca, "client certificate"),
            ({"security.protocol": "PLAINTEXT"}, "security.protocol"),
            ({**ca, "bootstrap.servers": link.bootstrap}, "not among its bootstrap.servers"),
        ]
        for properties, cause in refusals:
            link.write_credentials(properties)
            output = link.run("update", *link.options("SSL"), code=1)
            check(cause in output, f"the error should mention {cause}\n{output}")


def rotate_the_password(sites: Sites) -> None:
    with new_source(sites) as source, SecuredLink(sites, source) as link:
        source.add_topic("orders")
        link.use_scram("alice", PASSWORD)
        link.run("create", *link.options(), "--topics", "*")
        link.await_copy("orders", "before")
        link.write_credentials({"sasl.jaas.config": f'Module required password="{PASSWORD}'})
        link.until("an error about the file",
                   lambda: "old.properties" in "".join(link.json("status", code=None)["errors"]))
        set_password(source, "alice", ODD_PASSWORD)
        link.use_scram("alice", ODD_PASSWORD)
        source.node.stop()  # This ends the sessions that the former password has opened.
        source.node.start()
        link.await_copy("orders", "after")
        link.until("a status without errors", lambda: not link.json("status")["errors"])


def name_missing_permissions(sites: Sites, is_kafka: bool = False) -> None:
    with new_source(sites, is_kafka) as source, SecuredLink(sites, source) as link:
        set_password(source, "bob", PASSWORD)
        for topic in "orders", "hidden":
            source.add_topic(topic)
        source.allow(acl("bob", "Describe", "topic", "orders"), acl("bob", "Describe", "topic", "absent"))
        link.use_scram("bob", PASSWORD)
        create = ["create", *link.options(), "--topics", "ord*,hidden,absent", "--groups", "billing",
                  "--forward-writes"]

        def missing() -> list[tuple[str, str, str]]:
            preview = link.json(*create, "--dry-run", code=None)["preview"]
            return sorted((each["operation"], each["resource"].lower(), each["name"])
                          for each in preview["missing_permissions"])

        expected = [("Describe", "cluster", "kafka-cluster"), ("Describe", "group", "billing"),
                    ("Describe", "topic", "hidden"), ("DescribeConfigs", "topic", "orders"),
                    ("Read", "topic", "orders"), ("Write", "topic", "orders")]
        link.until("the missing permissions", lambda: equal(missing(), expected, "the missing permissions") is None)
        warnings = "\n".join(link.json(*create, "--dry-run", code=1)["preview"]["warnings"])
        check("every topic that 'ord*'" in warnings and "matches 'absent'" in warnings, warnings)
        check("unused share groups" in warnings, warnings)
        listed = source.admin.ask("Metadata", 12, Topics=None)["Topics"]
        equal(sorted(topic["Name"] for topic in listed), ["hidden", "orders"], "the source's topics after a dry run")
        check("orders" not in link.here("topic", "list").out, "a dry run creates no mirror")

        # What the dry runs name is all that the link needs.
        source.allow(*(acl("bob", *each) for each in expected))
        expected = [(operation, "topic", "hidden") for operation in ("DescribeConfigs", "Read", "Write")]
        link.until("the next permissions", lambda: missing() == expected)
        source.allow(*(acl("bob", *each) for each in expected))
        link.until("all permissions", lambda: not missing())
        link.run(*create)
        link.await_copy("hidden", "first")
        link.until("a verification", lambda: link.json("verify")["equal"])


def follow_acls(sites: Sites) -> None:
    with new_source(sites) as source, SecuredLink(sites, source) as link:
        for topic in "orders", "other":
            source.add_topic(topic)
        source.allow(acl("leaver", "Read", "topic", "orders"), acl("stranger", "Read", "topic", "other"))
        link.use_scram("alice", PASSWORD)
        link.run("create", *link.options(), "--topics", "orders")
        link.await_acl("leaver")
        link.run("pause")
        source.allow(acl("joiner", "Write", "topic", "orders"))
        link.at_source.run("acl", "remove", "leaver", "--yes")

        def differing() -> list[str]:
            return sorted(each["name"] for each in link.json("verify", code=1)["differences"] if each["kind"] == "acl")

        expected = ["allow User:joiner Write on Topic orders", "allow User:leaver Read on Topic orders"]
        link.until("both differences", lambda: equal(differing(), expected, "the ACLs that differ") is None)
        link.run("resume")
        link.await_acl("joiner")
        link.await_acl("leaver", False)
        link.await_acl("stranger", False)
        link.run("verify")


def follow_dead_letter_permissions(sites: Sites) -> None:
    with new_source(sites) as source, SecuredLink(sites, source) as link:
        name, copies = "errors.deadletterqueue.topic.name", "errors.deadletterqueue.copy.record.enable"
        groups = "workers", "unused"

        def configs_here(group: str) -> str:
            return str(link.here("config", "get", "group", group).out)

        source.add_topic("orders")
        link.at_source.run("group", "seek", "workers", "--type", "share", "--topic", "orders", "--to", "0", "--execute")
        for group in groups:
            link.at_source.run("config", "set", "group", group, f"{name}=dlq.orders", f"{copies}=true")
        link.use_scram("alice", PASSWORD)
        link.run("create", *link.options(), "--topics", "*", "--groups", "*")
        link.until("the copies", lambda: all("unrestricted" in configs_here(group) for group in groups))
        link.at_source.run("config", "set", "group", "workers", "moldau.share.dead.letter.principal=User:bob")
        link.at_source.run("config", "delete", "group", "unused", name, copies)
        check("group configs" not in link.run("promote", "--yes"), "the promotion warns of configs")
        check("User:bob" in configs_here("workers"), "the restriction is not followed")
        check("dlq.orders" not in configs_here("unused"), "the deletion is not followed")
        link.at_source.run("config", "delete", "group", "workers", name)
        link.until("the difference", lambda: f"workers/{name}" in link.run("status", "--wide"))
        check("dlq.orders" in configs_here("workers"), "the source has changed a promoted queue")


def follow_configs_of_a_queue_that_starts_here(sites: Sites) -> None:
    with new_source(sites) as source, SecuredLink(sites, source) as link:
        limit = "share.record.lock.duration.ms"
        set_password(source, "bob", PASSWORD)
        source.add_topic("orders")
        for group in "first", "second":
            link.at_source.run("config", "set", "group", group, f"{limit}=21000")
        source.allow(acl("bob", "DescribeConfigs", "cluster", "kafka-cluster"),
                     acl("bob", "DescribeConfigs", "group", "first"))
        link.use_scram("bob", PASSWORD)
        create = ["create", *link.options(), "--topics", "*", "--groups", "*"]
        link.until("a warning of the second group", lambda: "group second" in "".join(
            link.json(*create, "--dry-run", code=None)["preview"]["warnings"]))
        link.use_scram("alice", PASSWORD)
        link.run(*create)
        link.await_copy("orders", "job")
        link.until("the copy", lambda: "21000" in link.here("config", "get", "group", "first").out)
        link.here("group", "seek", "first", "--type", "share", "--topic", "orders", "--to", "0", "--execute")
        check("orders" in link.here("group", "describe", "first").out, "the group has no offset here")
        link.at_source.run("config", "set", "group", "first", f"{limit}=22000")
        link.until("the change", lambda: "22000" in link.here("config", "get", "group", "first").out)

        # The source cannot ask for copies of this cluster's own records, nor configure its own group.
        link.here("topic", "create", "mine")
        for group in "first", "own":
            link.here("group", "seek", group, "--type", "share", "--topic", "mine", "--to", "0", "--execute")
            link.until("the offset", lambda name=group: "mine" in link.here("group", "describe", name).out)
        link.at_source.run("config", "set", "group", "first", f"{limit}=23000")
        link.until("a later pass", lambda: "23000" in link.here("config", "get", "group", "first").out)
        for group in "first", "own":
            link.at_source.run("config", "set", "group", group, "errors.deadletterqueue.topic.name=dlq.orders",
                               "errors.deadletterqueue.copy.record.enable=true")
            link.until("the difference", lambda name=group: f"{name}/errors" in link.run("status", "--wide"))
            check("dlq.orders" not in link.here("config", "get", "group", group).out, f"{group} has followed")


def take_the_names_of_copied_configs(sites: Sites) -> None:
    """This cluster's own topics come into play only after the link has checked and copied the configs."""
    port = free_port()
    with new_source(sites) as source, SecuredLink(sites, source, "--gateway-port", str(port)) as link:
        name = "errors.deadletterqueue.topic.name"
        source.add_topic("orders")
        link.at_source.run("config", "set", "group", "mail", f"{name}=dlq.mail",
                           "errors.deadletterqueue.copy.record.enable=true")
        link.use_scram("alice", PASSWORD)
        link.run("create", *link.options(), "--topics", "*", "--groups", "*")
        link.until("the copy", lambda: "dlq.mail" in link.here("config", "get", "group", "mail").out)
        link.here("topic", "create", "dlq.mail", "-c", "errors.deadletterqueue.group.enable=true")
        link.until("the warning", lambda: f"mail/{name}" in link.run("status", "--wide"))

        link.run("promote", "--yes")
        link.run("delete", "--yes")
        link.here("topic", "create", "mine")
        password = (Path(link.target.data) / "secrets/admin.password").read_text().strip()
        http = HttpClient(port, basic("admin", password))
        link.until("the gateway", lambda: http.call("POST", "/v1/topics/mine/records", "salary"))
        queue = Queue(http, "mine", "mail")
        queue.settle("reject", *queue.take(1, **{"from": "earliest"}))
        link.until("the blocked dead letter",
                   lambda: "topic mine may not come from" in link.here("group", "describe", "mail").out)
        equal(link.here("consume", "dlq.mail", "--exit-at-end").out, "", "the dead letters")
        link.here("config", "delete", "group", "mail", "moldau.link.copied.configs")
        link.until("the dead letter", lambda: "salary" in link.here("consume", "dlq.mail", "--exit-at-end").out)


def run_security(suite: Suite, sites: Sites) -> None:
    sites.run(suite, "security: TLS and SCRAM into a secured cluster", mirror_with_scram)
    for name, test in {
        "three secured brokers": functools.partial(mirror_with_scram, flags=("--brokers", "3")),
        "from a secured Kafka": functools.partial(mirror_with_scram, is_kafka=True),
        "each kind of credentials": use_each_kind_of_credentials,
        "a password is rotated": rotate_the_password,
        "a dry run names missing permissions": name_missing_permissions,
        "a dry run against Kafka": functools.partial(name_missing_permissions, is_kafka=True),
        "ACLs follow": follow_acls,
        "the permissions of dead letters follow": follow_dead_letter_permissions,
        "the configs of a queue that starts here follow": follow_configs_of_a_queue_that_starts_here,
        "copied configs expose no topic of this cluster": take_the_names_of_copied_configs,
    }.items():
        sites.run(suite, f"security: {name}", test, long=True)
