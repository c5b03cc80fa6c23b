"""Links that log in with OAuth or with Amazon MSK's IAM, and what a source and its credentials must not reach."""

import base64
import contextlib
import functools
import json
import time
import urllib.parse
from collections.abc import Iterator
from pathlib import Path

from harness import deps, releases
from harness.checks import check, equal
from harness.link import Link, Sites
from harness.ports import free_port
from harness.process import run, start_together
from harness.suite import Suite
from link.clients import Transactor, Writer, check_exactly_once, commit, read_all, write
from link.msk import REGION, Msk, secret_of
from link.steps import await_caught_up, await_verified, create_topic, mirror_all, run_tests
from link.test_security import new_source
from security.secured_node import PASSWORD, SECURITY, SecuredNode, World, acl
from tiered.mocks import Answer, Request, make_certificate, serving
from tiered.test_s3_client import BOTOCORE


class FileLink(Link):
    """The link "old" of a node that has a directory for credentials, and no cloud identity or proxy."""

    def __init__(self, sites: Sites, source_port: int, settings: dict[str, str] | None = None) -> None:
        self.directory, self.source = Path(sites.new_folder()), f"127.0.0.1:{source_port}"
        self.node = sites.new_moldau({"moldau.link.credentials.dir": self.directory, **(settings or {})})
        self.node.environment = {name: value for name, value in self.node.environment.items()
                                 if not name.startswith("AWS_") and not name.lower().endswith("_proxy")}
        self.node.environment["HOME"] = sites.new_folder()
        super().__init__(sites.binaries, self.node.bootstrap, "old")

    def supply(self, *lines: str) -> None:
        (self.directory / "draft").write_text("\n".join([f"bootstrap.servers={self.source}", *lines]))
        (self.directory / "draft").replace(self.directory / "old.properties")

    def create(self, code: int = 0) -> str:
        output = self.run("create", "--source", self.source, "--credentials", "old", "--topics", "*", "--no-acls",
                          "--forward-writes", code=code)
        return " ".join(output.split())

    @contextlib.contextmanager
    def forwarding(self) -> Iterator[None]:
        """A producer that never retries writes meanwhile, so that each failed write is an error."""
        self.create()
        await_caught_up(self)
        first = write(self.bootstrap, ["orders"], 1, "first")
        writer = Writer("w", self.bootstrap, ["orders"], {"enable.idempotence": False, "retries": 0}).start()
        writer.await_more()
        yield
        writer.await_more()
        written = first + writer.stop()
        check_exactly_once(read_all(self.bootstrap, ["orders"]), written, "the mirror")


@contextlib.contextmanager
def linked_to_msk(sites: Sites, identity_hosts: str = "",
                  environment: dict[str, str] | None = None) -> Iterator[tuple[Msk, FileLink, list[str]]]:
    direct, behind, front = free_port(), free_port(), free_port()
    source = sites.new_moldau({"listeners": f"PLAINTEXT://127.0.0.1:{direct},IAM://127.0.0.1:{behind}",
                               "advertised.listeners": f"PLAINTEXT://127.0.0.1:{direct},IAM://127.0.0.1:{front}",
                               "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,IAM:PLAINTEXT"})
    source.port = direct
    link = FileLink(sites, front, {"moldau.link.aws.identity.hosts": identity_hosts})
    link.node.environment |= environment or {}
    start_together([source, link.node])
    create_topic(sites, f"127.0.0.1:{direct}", "orders", 1)
    certificate = make_certificate(sites.new_folder())
    lines = ["security.protocol=SASL_SSL", "sasl.mechanism=AWS_MSK_IAM", f"sasl.aws.region={REGION}",
             "sasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required;", f"ssl.ca.location={certificate}",
             "sasl.client.callback.handler.class=software.amazon.msk.auth.iam.IAMClientCallbackHandler"]
    link.supply(*lines)
    msk = Msk(certificate, behind)
    with msk.listening(front):
        yield msk, link, lines
    equal(link.node.stop().status, 0, "the exit status")
    check(secret_of("") not in link.node.whole_log(), "a secret key is in the log")


def use_iam_keys(sites: Sites) -> None:
    def keys(name: str, secret: str) -> list[str]:
        return [f"sasl.aws.access.key.id={name}", f"sasl.aws.secret.access.key={secret_of(secret)}"]

    own = {"AWS_ACCESS_KEY_ID": "OWN", "AWS_SECRET_ACCESS_KEY": secret_of("OWN")}
    with linked_to_msk(sites, "*.invalid", own) as (msk, link, lines):
        check("moldau.link.aws.identity.hosts" in link.create(1), "the broker's identity is refused")
        equal((msk.accepted, msk.refusals), ([], 0), "what the source has received")
        link.supply(*lines, *keys("ONE", "wrong"))
        check("Access denied" in link.create(1), "the source's refusal is shown")
        link.supply(*lines, *keys("ONE", "ONE"))
        with link.forwarding():
            link.until("a renewed session", lambda: msk.renewals)
            if sites.long:
                link.supply(*lines, *keys("TWO", "TWO"))
                link.until("a write with the new key", lambda: "TWO" in msk.writers)


def use_the_brokers_identity(sites: Sites) -> None:
    def issue(_: Request) -> Answer:
        name, expiry = f"KEY{time.monotonic_ns()}", time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 4))
        return 200, {}, json.dumps({"AccessKeyId": name, "SecretAccessKey": secret_of(name), "Token": "a/b+c=",
                                    "Expiration": expiry}).encode()

    with (serving(issue) as url,
          linked_to_msk(sites, "127.0.0.1", {"AWS_CONTAINER_CREDENTIALS_FULL_URI": url}) as (msk, link, _),
          link.forwarding()):
        link.until("writes of two principals", lambda: len(msk.writers) > 1 and msk.refusals)
    message = msk.accepted[-1]
    name = message["x-amz-credential"].partition("/")[0]
    python = Path(deps.venv(BOTOCORE.replace("==", "-"), BOTOCORE), "bin/python")
    expected = run([python, Path(__file__).with_name("presign_with_botocore.py")],
                   stdin=json.dumps([name, secret_of(name), "a/b+c=", REGION, message["x-amz-date"]])).out
    equal(message, {**json.loads(expected), "version": "2020_10_22", "host": "127.0.0.1", "user-agent": "moldau"},
          "the message")


def use_oauth(sites: Sites, is_kafka: bool = False) -> None:
    world = World(Path(sites.new_folder()), sites.binaries, is_kafka)
    life = 20 if sites.long else 3600
    expiries: list[int] = []

    def issue(request: Request) -> Answer:
        form = dict(urllib.parse.parse_qsl(request.body.decode()))
        if (request.headers["authorization"] != "Basic " + base64.b64encode(f"link:{PASSWORD}".encode()).decode()
                or form != {"grant_type": "client_credentials", "scope": "api://kafka read"}):
            return 401, {}, b'{"error": "invalid_client"}'
        expiries.append(int(time.time()) + life)
        token = world.signer.token("alice", exp=expiries[-1])
        return 200, {}, json.dumps({"access_token": token, "expires_in": life}).encode()

    certificate = make_certificate(sites.new_folder())
    settings = {"connections.max.reauth.ms": 8000, "sasl.oauthbearer.clock.skew.seconds": 0}
    with SecuredNode(world, settings) as source, serving(issue, certificate) as url:
        source.add_topic("orders")
        link = FileLink(sites, source.ports["SASL_SSL"])
        link.node.start()

        def supply(secret: str, trusted: Path) -> None:
            link.supply("security.protocol=SASL_SSL", "sasl.mechanism=OAUTHBEARER", f"https.ca.location={trusted}",
                        f"sasl.oauthbearer.token.endpoint.url={url}/token", f"ssl.ca.location={world.ca}/ca.crt",
                        f"sasl.login.callback.handler.class={SECURITY}.oauthbearer.OAuthBearerLoginCallbackHandler",
                        "sasl.jaas.config= \\", f"  {SECURITY}.oauthbearer.OAuthBearerLoginModule required \\",
                        f"  clientId='link' clientSecret='{secret}' scope='api://kafka read' \\",
                        "  extension_logicalCluster='lkc-1' extension_identityPoolId='pool-1';")

        supply(PASSWORD, world.ca / "ca.crt")
        check("certificate" in link.create(1) and not expiries, "an untrusted endpoint gets no secret")
        supply("wrong", certificate)
        check("invalid_client" in link.create(1), "the endpoint's refusal is shown")
        supply(PASSWORD, certificate)
        with link.forwarding():
            if sites.long:
                link.until("the first token has expired", lambda: time.time() > expiries[0] + 1)
        check(sites.long or len(expiries) == 1, "all connections share a token")
        equal(link.node.stop().status, 0, "the exit status")
        check(PASSWORD not in link.node.whole_log(), "the secret is in the log")


def keep_an_unlisted_source(old: Path, sites: Sites) -> None:
    with new_source(sites) as source:
        source.add_topic("orders")
        link = FileLink(sites, source.ports["SASL_PLAINTEXT"])
        (link.directory / "old.properties").write_text(
            f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=alice\nsasl.password={PASSWORD}")
        link.node.binary = str(old / "moldau")
        link.node.start()
        link.create()
        link.node.stop()
        link.node.binary = str(sites.binaries / "moldau")
        link.node.start()
        sites.commands(link.bootstrap).run("cluster", "upgrade", "finalize", "--yes")
        link.run("update", "--topics", "orders")
        direct = f"127.0.0.1:{source.ports['PLAINTEXT']}"
        write(direct, ["orders"], 3)
        link.await_same_logs(direct, ["orders"])
        address = f"127.0.0.1:{source.ports['SASL_PLAINTEXT']}"
        said = link.run("update", "--source", f"{address},{address.replace('127.0.0.1', 'localhost')}")
        check("bootstrap.servers" in said, f"a further address gets no warning: {said}")


def protect_own_clients(sites: Sites, is_kafka: bool = False) -> None:
    with new_source(sites, is_kafka) as source, new_source(sites) as target:
        there, here = (f"127.0.0.1:{node.ports['PLAINTEXT']}" for node in (source, target))
        for address, name in (there, "shop"), (here, "payroll"):
            create_topic(sites, address, name, 1)
            commit(address, f"{name}-app", name, [0])
            Transactor(name, address, [name], f"{name}-app")
        source.allow(*(each for kind in ("group", "transaction")
                       for each in (acl("guest", "All", kind), acl("alice", "All", kind, allow=False))))
        dry_run = ("create", "--source", there, "--topics", "*", "--groups", "*", "--dry-run")
        preview = sites.link(here, "dr").run(*dry_run)
        for kind in "Group", "TransactionalId":
            check(f"allow User:guest All on {kind} shop-app" in preview, preview)
        link = mirror_all(sites, there, here)
        await_caught_up(link)
        await_verified(link)
        target.add_users("guest")
        for user, allowed in ("alice", "payroll-app"), ("guest", "shop-app"):
            peer = target.authenticate(user)
            for key_type in 0, 1:
                found = peer.ask("FindCoordinator", 4, KeyType=key_type, CoordinatorKeys=["payroll-app", "shop-app"])
                equal([each["Key"] for each in found["Coordinators"] if not each["ErrorCode"]], [allowed],
                      f"what {user} may use")


def run_sources(suite: Suite, sites: Sites) -> None:
    run_tests(suite, sites, {"sources: IAM with keys": use_iam_keys, "sources: OAuth": use_oauth})
    run_tests(suite, sites, {
        "sources: IAM with the broker's identity": use_the_brokers_identity,
        "sources: Kafka with OAuth": functools.partial(use_oauth, is_kafka=True),
        "sources: ACLs spare this cluster's clients": protect_own_clients,
        "sources: Kafka's ACLs spare this cluster's clients": functools.partial(protect_own_clients, is_kafka=True),
    }, long=True)
    for name, old in releases.at_hand(suite, "sources: the credentials of {} go on", releases.WITH_GATEWAY, sites.long):
        sites.run(suite, name, functools.partial(keep_an_unlisted_source, old), long=True)
