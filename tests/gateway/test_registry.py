"""The schema registry over HTTP: its API, its permissions and Confluent's serializers.

The rules themselves have unit tests in gateway/registry. test_schema_topic.py tests the storage."""

import hashlib
import json
import uuid
from pathlib import Path

from gateway.registry_client import optional, path_of, record, refused, register
from gateway.stack import Stack
from harness import deps
from harness.checks import check, equal
from harness.process import run
from harness.suite import Suite
from harness.wait import until
from security.secured_node import PASSWORD, acl

SERIALIZERS = Path(__file__).with_name("python_serializers.py")


def serves_a_subject(stack: Stack) -> None:
    gateway, subject = stack.gateway, "life/cycle-value"
    first, second = record("Life"), record("Life", optional("a"))
    versions = path_of(subject, "/versions")
    refused(gateway, "GET", versions, None, 40401)
    ids = [register(gateway, subject, body) for body in (first, second, first)]
    equal(ids[2], ids[0], "the ID of a schema that is registered again")
    equal(gateway.call("GET", versions), [1, 2], "the versions")
    equal(gateway.call("GET", f"{versions}/latest"),
          {"subject": subject, "version": 2, "id": ids[1], **second}, "latest")
    equal(gateway.request("GET", f"{versions}/1/schema").text, first["schema"], "the bare text")
    reply = gateway.request("GET", f"/schemas/ids/{ids[0]}")
    equal((reply.json(), reply.headers["Content-Type"]), (first, "application/vnd.schemaregistry.v1+json"), "by ID")
    equal(gateway.call("GET", "/subjects?subjectPrefix=life"), [subject], "the subjects")
    page = gateway.call("GET", "/schemas?subjectPrefix=life&offset=1&limit=1")
    equal([each["version"] for each in page], [2], "a page")

    incompatible = record("Life", {"name": "price", "type": "int"})
    check("price" in refused(gateway, "POST", versions, incompatible, 40901), "the reason names the field")
    verdict = gateway.call("POST", f"/compatibility{versions}/?verbose=true", incompatible)
    check(not verdict["is_compatible"] and "price" in verdict["messages"][0], verdict)

    equal(gateway.call("DELETE", path_of(subject)), [1, 2], "the soft deletion")
    equal(gateway.call("GET", f"{versions}?deleted=True"), [1, 2], "the deleted versions")
    equal(gateway.call("GET", f"/schemas/ids/{ids[0]}"), first, "a soft deleted schema")
    gateway.call("DELETE", path_of(subject, "?permanent=true"))
    refused(gateway, "GET", f"/schemas/ids/{ids[0]}", None, 40403)
    check(gateway.metric("moldau_gateway_schema_topic_readable") == 1, "the topic is readable")


def suits_real_clients(stack: Stack) -> None:
    gateway, body = stack.gateway, record("Habits")
    equal(gateway.request("GET", "/associations/resources/-/t?resourceType=topic").status, 404, "associations")
    nulls = json.dumps({**body, "schemaType": None, "references": None, "metadata": None, "ruleSet": None, "new": 1})
    for content_type in ("application/vnd.schemaregistry.v1+json", "application/octet-stream"):
        reply = gateway.call("POST", "/subjects/habits/versions?normalize=False", nulls, {"Content-Type": content_type})
        equal(list(reply), ["id"], "the members for an old client")
    guid = str(uuid.UUID(bytes=hashlib.md5(body["schema"].encode(), usedforsecurity=False).digest()))
    for header in ("Confluent-Accept-Unknown-Properties", "Confluent-Client-Version"):
        found = gateway.call("GET", f"/schemas/ids/{reply['id']}?subject=other", None, {header: "true"})
        equal(found["guid"], guid, header)
    equal(gateway.call("GET", f"/schemas/guids/{guid}"), body, "by GUID")
    refused(gateway, "GET", "/config/habits", None, 40408)
    equal(gateway.call("PUT", "/config/habits", {"compatibility": "FULL"}), {"compatibility": "FULL"}, "the echo")
    equal(gateway.call("GET", "/config/"), {"compatibilityLevel": "BACKWARD"}, "the global level")
    check(gateway.call("GET", "/v1/metadata/id")["scope"]["clusters"]["kafka-cluster"], "the cluster's ID")
    check(gateway.call("GET", "/v1/metadata/version")["version"], "the version")
    for path, sent, code in (("/subjects/habits/versions", "{", 400), ("/subjects/habits/versions", [], 42201),
                             ("/subjects/%00/versions", body, 42208), ("/subjects/habits?limit=x", body, 400)):
        refused(gateway, "POST", path, sent, code)


def separates_contexts(stack: Stack) -> None:
    gateway, body = stack.gateway, record("Tenant")
    equal(gateway.call("POST", "/contexts/.tenant/subjects/a/versions", body), {"id": 1}, "the context's first ID")
    equal(register(gateway, ":.tenant:a", body), 1, "the ID under the qualified name")
    equal(gateway.call("GET", "/contexts/.tenant/schemas/ids/1"), body, "by ID in the context")
    equal(gateway.call("GET", "/schemas/ids/1?subject=:.tenant:"), body, "by ID with the parameter")
    equal(gateway.call("GET", "/contexts/tenant/subjects"), [":.tenant:a"], "the context's subjects")
    check(".tenant" in gateway.call("GET", "/contexts"), "the context is listed")
    gateway.call("PUT", "/contexts/.tenant/mode", {"mode": "READONLY"})
    refused(gateway, "POST", "/subjects/:.tenant:b/versions", body, 42205)


def stores_large_schemas(stack: Stack) -> None:
    def of_size(size: int) -> dict[str, str]:
        return {"schema": json.dumps({"type": "fixed", "name": "Large", "size": 1, "doc": '"' * (size // 2)})}

    # Escaping makes its record twice as large as a broker accepts without compression.
    id_ = register(stack.gateway, "large", of_size(999_000))
    equal(len(json.loads(stack.gateway.call("GET", f"/schemas/ids/{id_}")["schema"])["doc"]), 499_500, "the length")
    refused(stack.gateway, "POST", "/subjects/large/versions", of_size(1_001_000), 42209)


def grant_roles(stack: Stack) -> None:
    """The writer and the reader each have one operation on topics that begin with "ser."."""
    node = stack.secured.node
    node.add_users("writer", "reader", "stranger")
    node.allow(acl("writer", "Write", "topic", "ser.*"), acl("reader", "Read", "topic", "ser.*"),
               acl("reader", "Read", "group", "serializers"))
    node.add_topic("ser.exists")
    for user, status in (("writer", 404), ("reader", 404), ("stranger", 403)):
        client = stack.secured.user(user)
        until(f"the ACLs of {user}", 60, lambda c=client, s=status: c.request("GET", "/config/ser.x-key").status == s)


def follows_the_acls(stack: Stack) -> None:
    grant_roles(stack)
    alice, writer, reader, stranger = map(stack.secured.user, ("alice", "writer", "reader", "stranger"))
    subject, body = "ser.absent-value", record("Guarded")
    equal(stack.secured.gateway.request("GET", "/subjects").status, 401, "the status without credentials")
    message = refused(reader, "POST", path_of(subject, "/versions"), body, 40301)
    check("Write on topic 'ser.absent'" in message, message)
    id_ = register(writer, subject, body)
    equal(reader.call("GET", f"/schemas/ids/{id_}"), body, "the reader's schema")
    check(subject in reader.call("GET", "/subjects"), "the reader sees the subject")
    check(subject not in stranger.request("GET", "/subjects").text + stranger.request("GET", "/schemas").text,
          "the stranger does not")
    refused(stranger, "GET", f"/schemas/ids/{id_}", None, 40301)
    refused(stranger, "POST", "/subjects/no.topic/versions", body, 40301)
    register(writer, "no.topic", record("Shared"))
    refused(writer, "DELETE", path_of(subject), None, 40301)
    refused(writer, "PUT", "/config", {"compatibility": "BACKWARD"}, 40301)
    alice.call("PUT", "/config", {"compatibility": "BACKWARD"})
    stack.secured.user("gateway").call("PUT", f"/config/{subject}", {"compatibility": "NONE"})
    alice.call("DELETE", path_of(subject))


def works_with_python_serializers(stack: Stack) -> str:
    """The producer has only Write on its topics, and the consumer only Read."""
    python, secured = deps.python(), stack.secured
    grant_roles(stack)
    for kind in ("avro", "json", "protobuf"):
        secured.node.add_topic(f"ser.{kind}")
    bootstrap = f"127.0.0.1:{secured.node.ports['SASL_PLAINTEXT']}"
    return run([python, "-I", SERIALIZERS, bootstrap, secured.gateway.url, PASSWORD], timeout=180).out.strip()


def run_registry(suite: Suite, stack: Stack) -> None:
    for test in (serves_a_subject, suits_real_clients, separates_contexts, stores_large_schemas, follows_the_acls,
                 works_with_python_serializers):
        suite.run("the registry " + test.__name__.replace("_", " "), lambda test=test: test(stack))
