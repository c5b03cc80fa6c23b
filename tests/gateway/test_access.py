"""Who may use the gateway: credentials, sessions, hosts, origins, TLS and the read-only modes."""

import functools
import socket
from pathlib import Path

from gateway.stack import Stack, running
from harness.checks import check, equal
from harness.gateway import HttpClient, basic
from harness.suite import Suite
from harness.wait import until, until_equal
from security.secured_node import PASSWORD, acl

SESSION = "/console/api/session"
CONSOLE = {"X-Moldau-Console": "1"}


def produce(client: HttpClient, topic: str) -> int:
    return client.request("POST", f"/v1/topics/{topic}/records", "x", {"Content-Type": "text/plain"}).status


def log_in(client: HttpClient, user: str) -> HttpClient:
    reply = client.request("POST", SESSION, {"user": user, "password": PASSWORD})
    equal((reply.status, reply.json().get("user")), (200, user), reply.text)
    cookie = reply.headers["Set-Cookie"]
    check("HttpOnly" in cookie and "SameSite=Strict" in cookie, cookie)
    return client.with_headers({"Cookie": cookie.split(";")[0]})


def acls_decide(stack: Stack) -> None:
    secured = stack.secured
    secured.node.add_topic("access")
    secured.node.add_users("access-writer")
    nobody = secured.gateway.request("GET", "/subjects")
    equal((nobody.status, nobody.headers["WWW-Authenticate"].split()[0]), (401, "Basic"), nobody.text)
    for user, password in ("alice", "wrong"), ("unknown", PASSWORD):
        refused = secured.gateway.call("GET", "/subjects", headers=basic(user, password), status=401)
        equal(refused["message"], "The user name or the password is wrong.", user)
    bearer = secured.gateway.with_headers({"Authorization": "Bearer " + stack.world.signer.token("access-writer")})
    clients = [secured.user("access-writer"), bearer]
    until_equal("both are denied", 30, lambda: [produce(each, "access") for each in clients], [403, 403])
    secured.node.allow(acl("access-writer", "Write", "topic", "access"))
    until_equal("both may write", 30, lambda: [produce(each, "access") for each in clients], [200, 200])
    equal(bearer.request("GET", "/v1/topics/access/records?from=earliest").status, 403, "reading without Read")
    for token in stack.world.signer.token("alice", exp=1), stack.world.signer.token("alice")[:-4] + "AAAA":
        equal(produce(secured.gateway.with_headers({"Authorization": f"Bearer {token}"}), "access"), 401, "a bad token")
    check(PASSWORD not in secured.gateway.log(), "a password is in the log")


def subject_before_its_topic(stack: Stack) -> None:
    secured = stack.secured
    secured.node.add_users("early-reader", "early-writer")
    secured.node.allow(acl("early-reader", "Read", "topic", "early"), acl("early-writer", "Write", "topic", "early"))
    register = ("POST", "/subjects/early-value/versions", {"schema": '"string"'})
    until_equal("the writer registers", 30, lambda: secured.user("early-writer").request(*register).status, 200)
    secured.user("early-reader").call("POST", register[1], {"schema": '"bytes"'}, status=403)


def sessions(stack: Stack) -> None:
    secured = stack.secured
    secured.node.add_topic("sessions")
    secret = Path(stack.new_folder(), "secret")
    secret.write_text("a secret that two replicas share\n")
    settings = {"console.session.secret.file": secret}
    with (running(secured.new_gateway(settings)) as first,
          running(secured.new_gateway(settings | {"console.read.only": "true"})) as second):
        equal(first.call("GET", SESSION)["user"], None, "the user before the login")
        first.call("POST", SESSION, {"user": "alice", "password": "wrong"}, status=401)
        first.call("POST", SESSION, f'{{"user":"alice","password":"{PASSWORD}"}}', status=415)
        session = log_in(first, "alice")
        equal(produce(session, "sessions"), 403, "a change with the cookie alone")
        equal(produce(session.with_headers(CONSOLE), "sessions"), 200, "a change by the console")
        replica = second.with_headers(session.headers)
        equal(replica.call("GET", SESSION)["user"], "alice", "the session at another replica")
        equal(produce(replica.with_headers(CONSOLE), "sessions"), 403, "a change by a read-only console")
        equal(produce(second.with_headers(basic("alice", PASSWORD)), "sessions"), 200, "the API beside it")
        stranger = secured.gateway.request("GET", "/subjects", headers=session.headers | CONSOLE)
        equal((stranger.status, stranger.headers["WWW-Authenticate"]), (401, None), "a gateway with another secret")
        check("Max-Age=0" in session.request("DELETE", SESSION).headers["Set-Cookie"], "the cookie is not removed")


def other_sites(stack: Stack) -> None:
    stack.commands.run("topic", "create", "sites")
    settings = {"http.allowed.origins": "https://app.test", "http.allowed.hosts": "kafka.test"}
    with running(stack.new_gateway(settings=settings)) as gateway:
        for headers, status in (({"Host": "evil.test"}, 421), ({"Origin": "https://evil.test"}, 403),
                                ({"Origin": "null"}, 403), ({"Host": "kafka.test:1"}, 200),
                                ({"Origin": gateway.url}, 200), ({"Origin": "https://app.test"}, 200)):
            equal(produce(gateway.with_headers(headers), "sites"), status, headers)
        equal(stack.commands.run("consume", "sites", "-e"), "x\n" * 3, "the records that were let through")
        equal(gateway.request("GET", "/metrics", headers={"Host": "evil.test"}).status, 200, "a scraper's host")
        for origin, allowed in ("https://app.test", "https://app.test"), ("https://evil.test", None):
            asked = {"Origin": origin, "Access-Control-Request-Method": "POST"}
            preflight = gateway.request("OPTIONS", "/v1/topics/sites/records", headers=asked)
            equal(preflight.headers["Access-Control-Allow-Origin"], allowed, origin)


def read_only(stack: Stack) -> None:
    """Every route that changes something is found in the OpenAPI document, so a new one cannot be forgotten."""
    reads = ("/compatibility/", "/console/api/session", "/reset-preview")
    with running(stack.new_gateway(settings={"read.only": "true"})) as gateway:
        changes = [(method.upper(), path) for path, item in gateway.call("GET", "/openapi.json")["paths"].items()
                   for method in item if method in ("post", "put", "patch", "delete")
                   and not any(each in path for each in reads)
                   and not (method == "post" and path.endswith("/subjects/{subject}"))]
        check(len(changes) > 20, changes)
        for method, path in changes:
            reply = gateway.request(method, path.replace("{", "").replace("}", ""), {})
            equal((reply.status, "read-only" in reply.text), (403, True), f"{method} {path}: {reply.text}")


def with_tls(stack: Stack) -> None:
    secured, ca = stack.secured, str(stack.world.ca / "ca.crt")
    secured.node.add_topic("with-tls")
    settings = {"bootstrap.servers": f"127.0.0.1:{secured.node.ports['SASL_SSL']}", "security.protocol": "SASL_SSL",
                "ssl.truststore.location": ca, "http.tls.location": stack.world.server}
    with running(secured.new_gateway(settings, ca)) as gateway:
        equal(produce(gateway.with_headers(basic("alice", PASSWORD)), "with-tls"), 200, "a record over TLS")
        cookie = gateway.request("POST", SESSION, {"user": "alice", "password": PASSWORD}).headers["Set-Cookie"]
        check("Secure" in cookie, cookie)
        check("https://" in HttpClient(gateway.port).call("GET", "/subjects", status=400)["message"], "plain HTTP")


def bad_requests(stack: Stack) -> None:
    gateway = stack.gateway
    gateway.call("GET", "/no/such/path", status=404)
    equal(gateway.request("PUT", "/subjects").headers["Allow"], "GET", "the methods of a path")
    # The client sends all of this before it reads.
    large = gateway.call("POST", "/subjects/large/versions", b"x" * (17 << 20), status=413)
    check("16777216 bytes" in large["message"], large)
    with socket.create_connection(("127.0.0.1", gateway.port), timeout=60) as kafka_client:
        kafka_client.sendall(b"\0\0\0\x0a\0\x12\0\0\0\0\0\1\xff\xff")
        check(b"not an HTTP request" in kafka_client.makefile("rb").read(), "the answer to a Kafka client")
    until("the errors are counted", 30, lambda: gateway.metric("moldau_gateway_requests_total", 'code="413"') >= 1)


def delayed_shutdown(stack: Stack) -> None:
    gateway = stack.new_gateway(settings={"shutdown.delay.ms": "600000"})
    gateway.start()
    try:
        gateway.process.terminate()
        until_equal("the gateway is not ready", 30, lambda: gateway.request("GET", "/readyz").status, 503)
        gateway.call("GET", "/subjects")
    finally:
        gateway.kill()


def run_access(suite: Suite, stack: Stack) -> None:
    for name, test in (("the brokers' ACLs decide for Basic and Bearer callers", acls_decide),
                       ("a subject has the permissions of a topic that does not exist yet", subject_before_its_topic),
                       ("console sessions work across replicas", sessions),
                       ("other sites' hosts and origins are refused", other_sites),
                       ("a read-only gateway refuses every change", read_only),
                       ("TLS on both sides", with_tls),
                       ("a stopping gateway serves, but is not ready", delayed_shutdown),
                       ("bad requests get an answer that names the cause", bad_requests)):
        suite.run(f"access: {name}", functools.partial(test, stack))
