"""The console's API for topics, groups, users and ACLs. The command line or a Kafka client reads each change back."""

import functools
import json
import struct
import time
import urllib.parse
from typing import Any

from gateway.stack import Stack, running
from harness import classic, wire
from harness.checks import check, equal
from harness.cluster import Commands
from harness.gateway import HttpClient
from harness.suite import Suite
from harness.wait import until, until_equal
from security.peer import Peer
from security.secured_node import acl

API = "/console/api"
WITHIN = 60


def whole(client: HttpClient, path: str) -> Any:
    """Returns a page once it has no warnings. A busy machine can make a broker too slow for one attempt."""
    replies = []

    def attempt() -> Any:
        replies.append(client.request("GET", API + path))
        page = replies[-1].json()
        return page if replies[-1].status == 200 and not page["warnings"] else None

    return until(f"a complete {path}", WITHIN, attempt, explain=lambda: replies[-1].text[:1000])


def column(page: Any, name: str) -> list[Any]:
    return [item[name] for item in page["items"]]


def refused(client: HttpClient, method: str, path: str, body: Any, status: int, words: str) -> None:
    message = client.call(method, API + path, body, status=status)["message"]
    check(words in message, f"the message of {method} {path} lacks {words!r}: {message}")


def told(commands: Commands, *words: str) -> Any:
    return json.loads(commands.run(*words, "--json"))


def fill(commands: Commands, topic: str, counts: list[int]) -> int:
    """Creates a topic with so many records in each partition, one second apart. Returns the time of the first."""
    commands.run("topic", "create", topic, "--partitions", str(len(counts)))
    first_ms = int(time.time() - 600) * 1000
    lines = [json.dumps({"partition": partition, "value": "v", "timestamp": first_ms + 1000 * offset})
             for partition, count in enumerate(counts) for offset in range(count)]
    commands.run("produce", topic, "-f", "json", lines="\n".join(lines) + "\n")
    return first_ms


def committed(commands: Commands, group: str) -> list[int]:
    return [each["current_offset"] for each in told(commands, "group", "describe", group)[0]["partitions"]]


def changes_topics(stack: Stack) -> None:
    gateway, commands, path = stack.gateway, stack.commands, f"{API}/topics/admin-new"
    wanted = {"name": "admin-new", "partitions": 2, "configs": {"retention.ms": "2d"}}
    gateway.call("POST", f"{API}/topics", wanted | {"validate_only": True}, status=201)
    refused(gateway, "GET", "/topics/admin-new", None, 404, "does not exist")
    equal(gateway.call("POST", f"{API}/topics", wanted, status=201),
          {"name": "admin-new", "partitions": 2, "replication_factor": 1}, "the new topic")
    refused(gateway, "POST", "/topics", wanted, 409, "already exists")
    refused(gateway, "POST", "/topics", {"name": "<b>"}, 400, "INVALID_TOPIC")
    refused(gateway, "POST", "/topics", {"name": "admin-wide", "replication_factor": 9}, 400, "REPLICATION_FACTOR")
    gateway.call("POST", f"{path}/partitions", {"count": 3})
    refused(gateway, "POST", "/topics/admin-new/partitions", {"count": 1}, 400, "INVALID_PARTITIONS")
    topic = whole(gateway, "/topics/admin-new")
    described = told(commands, "topic", "describe", "admin-new")[0]
    equal((described["partition_count"], described["configs"]["retention.ms"]), (3, "172800000"), "the description")
    equal((topic["id"], topic["partitions"], topic["records"], topic["retention_ms"], topic["cleanup_policy"]),
          (described["topic_id"], 3, 0, 172_800_000, "delete"), "the page")
    gateway.call("DELETE", path)
    until("the topic is gone", WITHIN, lambda: not told(commands, "topic", "list", "admin-new"))
    refused(gateway, "DELETE", "/topics/admin-new", None, 404, "UNKNOWN_TOPIC")
    refused(gateway, "GET", "/topics/%FF", None, 400, "UTF-8")


def edits_configs(stack: Stack) -> None:
    gateway, commands = stack.gateway, stack.commands
    commands.run("topic", "create", "admin-configs")

    def shown(path: str, name: str) -> tuple[Any, ...]:
        config = next(each for each in whole(gateway, path)["configs"] if each["name"] == name)
        return config["value"], config["source"], config["overridden"], config["default"]

    path, week = "/topics/admin-configs/configs", "604800000"
    equal(shown(path, "retention.ms"), (week, "default", False, week), "the default")
    gateway.call("PATCH", API + path, {"configs": {"retention.ms": "1h", "max.message.bytes": 2000}})
    until_equal("the override", WITHIN, lambda: shown(path, "retention.ms"), ("3600000", "topic", True, week))
    refused(gateway, "PATCH", path, {"configs": {"retention.ms": "2h", "cleanup.policy": "x"}}, 400, "cleanup.policy")
    gateway.call("PATCH", API + path, {"configs": {"retention.ms": "3h"}, "validate_only": True})
    gateway.call("PATCH", API + path, {"configs": {"max.message.bytes": None}})
    until_equal("the topic's own configs", WITHIN,
                lambda: {each["name"]: each["value"]
                         for each in told(commands, "config", "get", "topic", "admin-configs", "--own")},
                {"retention.ms": "3600000"})

    path, name = "/brokers/1/configs", "log.cleaner.backoff.ms"
    gateway.call("PATCH", API + path, {"configs": {name: "16s"}})
    until_equal("the broker's override", WITHIN, lambda: shown(path, name), ("16000", "broker", True, "15000"))
    equal(told(commands, "config", "get", "broker", "1", name)[0]["value"], "16000", "the broker's config")
    gateway.call("PATCH", API + path, {"configs": {name: None}})
    refused(gateway, "GET", "/brokers/77/configs", None, 404, "not in the cluster")


def lists_and_deletes_records(stack: Stack) -> None:
    gateway, commands = stack.gateway, stack.commands
    for topic, counts in ("admin-list-a", [2, 50, 7]), ("admin-list-b", [1]), ("_admin-list-c", [1, 1]):
        fill(commands, topic, counts)
    page = whole(gateway, "/topics?search=ADMIN-LIST")
    equal((column(page, "name"), column(page, "records"), page["hidden_internal"]),
          (["admin-list-a", "admin-list-b"], [59, 1], 1), "the list")
    page = whole(gateway, "/topics?search=admin-list&internal=true&sort=size&order=desc&offset=1&limit=1")
    equal((page["total"], column(page, "name")), (3, ["_admin-list-c"]), "the second largest")
    equal(column(whole(gateway, "/topics?search=admin-list&details=false"), "records"), [None, None], "no details")
    for query, words in ("sort=age", "sort must be"), ("limit=501", "from 0 to 500"), ("order=up", "asc or desc"):
        refused(gateway, "GET", f"/topics?{query}", None, 400, words)
    page = whole(gateway, "/topics/admin-list-a/partitions?sort=records&order=desc&limit=2")
    partitions = told(commands, "topic", "describe", "admin-list-a")[0]["partitions"]
    equal(page["items"], [partitions[1] | {"records": 50}, partitions[2] | {"records": 7}], "the fullest partitions")

    def starts() -> list[int]:
        return [each["start_offset"] for each in told(commands, "topic", "describe", "admin-list-a")[0]["partitions"]]

    path = "/topics/admin-list-a/delete-records"
    refused(gateway, "POST", path, {"partition": 1}, 400, '"partition" is unknown')
    refused(gateway, "POST", path, {"partitions": [{"partition": 0}, {"partition": 3}]}, 404, "admin-list-a-3")
    refused(gateway, "POST", path, {"partitions": [{"partition": 0, "before_offset": 3}]}, 400, "beyond the end")
    done = gateway.call("POST", API + path, {"partitions": [{"partition": 0, "before_offset": 3},
                                                            {"partition": 1, "before_offset": 20}]})["partitions"]
    equal([(each["start_offset"], bool(each["error"])) for each in done], [(None, True), (20, False)], "the results")
    equal(starts(), [0, 20, 0], "the starts")
    gateway.call("POST", API + path, {})
    equal(starts(), [2, 50, 7], "the starts of the emptied topic")


def resets_offsets(stack: Stack) -> None:
    gateway, commands, group = stack.gateway, stack.commands, "admin/reset <é>"
    path = "/groups/" + urllib.parse.quote(group, safe="")
    first_ms = fill(commands, "admin-reset", [10, 4])
    refused(gateway, "GET", "/groups/admin-nobody", None, 404, "does not exist")
    commands.run("group", "seek", group, "--topic", "admin-reset", "--to", "3", "--execute")

    def preview(wanted: dict[str, Any]) -> Any:
        return gateway.call("POST", f"{API}{path}/reset-preview", wanted)["partitions"]

    cases: list[tuple[dict[str, Any], list[int]]] = [
        ({"to": "latest"}, [10, 4]), ({"to": "shift", "value": -6}, [4, 0]), ({"to": "offset", "value": 8}, [8, 4]),
        ({"to": "timestamp", "value": first_ms + 5500}, [6, 4]), ({"to": "earliest"}, [0, 0])]
    before = [3, 3]
    for wanted, offsets in cases:
        partitions = preview(wanted)
        equal([(each["current_offset"], each["new_offset"]) for each in partitions],
              list(zip(before, offsets, strict=True)), f"the preview of {wanted}")
        done = gateway.call("POST", f"{API}{path}/reset", {"partitions": partitions})["partitions"]
        equal([each["committed_offset"] for each in done], offsets, f"the result of {wanted}")
        equal(committed(commands, group), before := offsets, f"the offsets after {wanted}")

    seconds = {"to": "offset", "value": first_ms // 1000}
    refused(gateway, "POST", f"{path}/reset-preview", seconds, 400, "if it is a time")
    stale = preview({"to": "offset", "value": 2})
    partitions = preview({"to": "latest", "topics": [{"topic": "admin-reset", "partitions": [1]}]})
    commands.run("produce", "admin-reset", "-p", "1", lines="later\n")
    gateway.call("POST", f"{API}{path}/reset", {"partitions": partitions})
    refused(gateway, "POST", f"{path}/reset", {"partitions": stale}, 409, "changed since the preview")
    refused(gateway, "POST", f"{path}/reset", {"partitions": [stale[0], stale[0] | {"partition": 2}]}, 404, "reset-2")
    equal(committed(commands, group), [0, 4], "the offsets after a record that the preview did not know")
    page = whole(gateway, path)
    equal((page["state"], page["lag"], page["topics"]),
          ("Empty", 11, [{"topic": "admin-reset", "partitions": 2, "lag": 11}]), "the group")
    equal(column(whole(gateway, f"{path}/offsets?sort=lag"), "lag"), [1, 10], "the lags")
    gateway.call("DELETE", API + path)
    equal(told(commands, "group", "list", "admin/reset*"), [], "the groups after the deletion")


def protects_live_groups(stack: Stack) -> None:
    gateway, commands = stack.gateway, stack.commands
    fill(commands, "admin-live", [9])
    for group, offset in ("admin-live-a", 7), ("admin-live-b", 1), ("admin-live-c", 4):
        commands.run("group", "seek", group, "--topic", "admin-live", "--to", str(offset), "--execute")
    with wire.Connection(stack.node) as connection:
        member = classic.Member(connection, "admin-live-a", "admin-live", 300_000, 300_000)
        assignment = b"\0\0" + wire.array([wire.string("admin-live") + struct.pack(">ii", 1, 0)]) + wire.octets(b"")
        equal((member.join(), member.sync(assignment)), (0, 0), "joining")
    beat = Peer(stack.node.port).ask(
        "ConsumerGroupHeartbeat", 1, GroupId="admin-live-c", MemberId="new", MemberEpoch=0, RebalanceTimeoutMs=300_000,
        SubscribedTopicNames=["admin-live"], TopicPartitions=[])
    equal(beat["ErrorCode"], 0, "joining with the consumer protocol")
    equal(whole(gateway, "/groups/admin-live-c")["type"], "consumer", "the type of the group")
    page = whole(gateway, "/groups?search=admin-live&sort=lag&order=desc")
    equal([(each["name"][-1], each["lag"], each["topics"]) for each in page["items"]],
          [("b", 8, ["admin-live"]), ("c", 5, ["admin-live"]), ("a", 2, ["admin-live"])], "the groups by lag")
    equal(column(whole(gateway, "/topics/admin-live/groups"), "lag"), [2, 8, 5], "the topic's groups")
    page = whole(gateway, "/groups?search=admin-live-a&state=Stable")
    equal((column(page, "members"), page["states"]), ([1], {"Stable": 1}), "the stable groups")
    equal(whole(gateway, "/groups?search=admin-live-a&state=Empty")["total"], 0, "the empty groups")
    equal(whole(gateway, "/groups/admin-live-a")["members"][0]["assignment"],
          [{"topic": "admin-live", "partitions": [0]}], "the assignment")
    equal(column(whole(gateway, "/groups/admin-live-a/offsets"), "member_id"), [member.id], "the reader")
    preview = gateway.call("POST", f"{API}/groups/admin-live-a/reset-preview", {"to": "earliest"})
    equal(preview["members"], 1, "the members in the preview")
    refused(gateway, "POST", "/groups/admin-live-a/reset", preview, 409, "active members")
    refused(gateway, "DELETE", "/groups/admin-live-a", None, 409, "active members")
    for method, path, body in [("DELETE", "", None), ("POST", "/delete-records", {}),
                               ("POST", "/partitions", {"count": 99})]:
        refused(gateway, method, f"/topics/__consumer_offsets{path}", body, 400, "holds the state")
    equal(committed(commands, "admin-live-a"), [7], "the offset")


def describes_the_cluster(stack: Stack) -> None:
    gateway, info = stack.gateway, told(stack.commands, "cluster", "info")
    page = whole(gateway, "/overview")
    equal((page["cluster_id"], page["product"], page["healthy"], page["brokers_live"], page["controllers_live"]),
          (info["cluster_id"], "Kafka" if stack.is_kafka else "Moldau", True, 1, 1), "the overview")
    broker = whole(gateway, "/brokers/1")
    equal((broker["port"], broker["state"], len(broker["disks"])), (stack.node.port, "up", 1), "the broker")
    check(0 < broker["disk_usable_bytes"] <= broker["disk_total_bytes"], f"the disk is wrong: {broker}")
    equal(column(whole(gateway, "/brokers"), "id"), [1], "the brokers")
    quorum = whole(gateway, "/quorum")
    equal([(each["id"], each["status"]) for each in quorum["members"] if each["role"] == "controller"],
          [(quorum["leader"], "leader")], "the quorum")
    equal(whole(gateway, "/zones")["causes"], [], "the traffic by zone without racks")
    equal(whole(gateway, "/reassignments")["items"], [], "the reassignments")
    equal(gateway.call("GET", f"{API}/acls")["enabled"], False, "ACLs without an authorizer")


def only_previews_when_read_only(stack: Stack) -> None:
    fill(stack.commands, "admin-frozen", [2])
    stack.commands.run("group", "seek", "admin-frozen", "--topic", "admin-frozen", "--to", "1", "--execute")
    with running(stack.new_gateway(settings={"read.only": "true"})) as gateway:
        preview = gateway.call("POST", f"{API}/groups/admin-frozen/reset-preview", {"to": "latest"})
        refused(gateway, "POST", "/groups/admin-frozen/reset", preview, 403, "read-only")
        refused(gateway, "DELETE", "/topics/admin-frozen", None, 403, "read-only")
    equal(committed(stack.commands, "admin-frozen"), [1], "the offset")


def changes_users_and_acls(stack: Stack) -> None:
    secured, alice = stack.secured, stack.secured.user("alice")

    def accepted(password: str) -> list[bool]:
        return [not secured.node.peer("SASL_PLAINTEXT").scram("admin-new", password, bits)["ErrorCode"]
                for bits in (256, 512)]

    alice.call("POST", f"{API}/users", {"name": "admin-new", "password": "first"}, status=201)
    until_equal("the first password", WITHIN, lambda: accepted("first"), [True, True])
    refused(alice, "POST", "/users", {"name": "admin-new", "password": "other"}, 409, "already exists")
    equal(whole(alice, "/users?search=admin-new")["items"],
          [{"name": "admin-new", "mechanisms": ["SCRAM-SHA-256", "SCRAM-SHA-512"]}], "the user")
    alice.call("PUT", f"{API}/users/admin-new/password", {"password": "second"})
    until_equal("the passwords", WITHIN, lambda: accepted("first") + accepted("second"), [False, False, True, True])
    alice.call("DELETE", f"{API}/users/admin-new")
    until_equal("the deleted user's password", WITHIN, lambda: accepted("second"), [False, False])
    refused(alice, "PUT", "/users/admin-new/password", {"password": "third"}, 404, "does not exist")

    def stored() -> list[tuple[str, int]]:
        answer = secured.node.admin.ask("DescribeAcls", 3, ResourceTypeFilter=1, ResourceNameFilter=None,
                                        PatternTypeFilter=1, PrincipalFilter="User:admin-new", HostFilter=None,
                                        Operation=1, PermissionType=1)
        return sorted((each["ResourceName"], each["PatternType"]) for each in answer["Resources"])

    rule = {"principal": "admin-new", "resource_type": "Topic", "resource_name": "a", "operation": "Read"}
    cluster = {"principal": "admin-new", "resource_type": "Cluster", "operation": "Alter", "permission": "Deny"}
    alice.call("POST", f"{API}/acls", {"acls": [rule, rule | {"pattern": "Prefixed"}, cluster]}, status=201)
    until_equal("the new ACLs", WITHIN, stored, [("a", 3), ("a", 4), ("kafka-cluster", 3)])
    rows = whole(alice, "/acls?principal=User:admin-new&resource_type=Topic")["items"]
    equal([each["pattern"] for each in rows], ["Literal", "Prefixed"], "the listed ACLs")
    equal(alice.call("POST", f"{API}/acls/delete", {"acls": rows[:1]}), {"deleted": 1}, "the deletion")
    until_equal("the remaining ACLs", WITHIN, stored, [("a", 4), ("kafka-cluster", 3)])


def serves_a_denied_user(stack: Stack) -> None:
    secured, commands = stack.secured, stack.secured.commands
    for topic in "admin-own", "admin-seen", "admin-secret":
        fill(commands, topic, [3])
    commands.run("group", "seek", "admin-own", "--topic", "admin-own", "--topic", "admin-seen", "--to=1", "--execute")
    secured.node.add_users("admin-guest")
    secured.node.allow(acl("admin-guest", "Read", "topic", "admin-own"),
                       acl("admin-guest", "Read", "group", "admin-own"),
                       acl("admin-guest", "Describe", "topic", "admin-seen"))
    guest = secured.user("admin-guest")
    until_equal("the guest's topics", WITHIN,
                lambda: [(each["name"], each["records"], each["size_bytes"], each["cleanup_policy"])
                         for each in guest.request("GET", f"{API}/topics").json().get("items", [])],
                [("admin-own", 3, None, None), ("admin-seen", 3, None, None)])
    for path, words in [("/topics", "DescribeConfigs"), ("/topics", "Describe on the cluster"),
                        ("/brokers", "Describe on the cluster"), ("/quorum", "Describe on the cluster")]:
        until(f"a warning of {path}", WITHIN, functools.partial(warns, guest, path, words))
    equal(guest.call("GET", f"{API}/overview")["healthy"], None, "the health that the guest may not ask for")
    equal(column(whole(guest, "/groups"), "lag"), [4], "the guest's groups")
    preview = guest.call("POST", f"{API}/groups/admin-own/reset-preview", {"to": "latest"})
    rule = {"principal": "admin-guest", "resource_type": "Cluster", "operation": "All"}
    for method, path, body, permission in [
            ("GET", "/topics/admin-secret", None, "Describe on the topic"),
            ("DELETE", "/topics/admin-own", None, "Delete on the topic"),
            ("POST", "/topics/admin-own/delete-records", {}, "Delete on the topic"),
            ("PATCH", "/topics/admin-own/configs", {"configs": {"retention.ms": 1}}, "AlterConfigs on the topic"),
            ("POST", "/topics", {"name": "admin-more"}, "Create on the topic"),
            ("POST", "/groups/admin-own/reset", preview, "Read on the group and its topics"),
            ("DELETE", "/groups/admin-own", None, "Delete on the group"),
            ("GET", "/reassignments", None, "Describe on the cluster"),
            *([] if stack.is_kafka else [("GET", "/links", None, "Describe on the cluster")]),
            ("POST", "/users", {"name": "admin-friend", "password": "x"}, "Alter on the cluster"),
            ("POST", "/acls", {"acls": [rule]}, "Alter on the cluster")]:
        refused(guest, method, path, body, 403, permission)
    equal(committed(commands, "admin-own"), [1, 1], "the offsets after a reset that was denied for one topic")
    equal(secured.gateway.request("GET", f"{API}/topics").status, 401, "the status without credentials")


def redrives_with_the_permissions_of_the_caller(stack: Stack) -> None:
    secured, commands, path = stack.secured, stack.secured.commands, "/groups/admin-queue"
    fill(commands, "admin-jobs", [2])
    commands.run("topic", "create", "dlq.admin", "-c", "errors.deadletterqueue.group.enable=true")
    commands.run("group", "seek", "admin-queue", "--type", "share", "--topic", "admin-jobs", "--to", "2", "--execute")
    commands.run("config", "set", "group", "admin-queue", "errors.deadletterqueue.topic.name=dlq.admin")
    origin = {"group": "admin-queue", "topic": "admin-jobs", "partition": "0"}
    letters = [{"headers": {f"__dlq.errors.{name}": value for name, value in {**origin, "offset": offset}.items()}}
               for offset in "01"]
    commands.run("produce", "dlq.admin", "-f", "json", lines="".join(json.dumps(each) + "\n" for each in letters))
    secured.node.add_users("admin-mender")
    secured.node.allow(*(acl("admin-mender", *rule) for rule in [
        ("Read", "topic", "admin-jobs"), ("Read", "topic", "dlq.admin"), ("Describe", "group", "admin-queue"),
        ("DescribeConfigs", "group", "admin-queue"), ("Read", "group", "admin-queue.redrive")]))
    mender = secured.user("admin-mender")

    def await_remaining(count: int, has_progress: bool = True) -> None:
        until_equal("the dead letters", WITHIN, lambda: whole(mender, path)["dead_letters"],
                    {"topic": "dlq.admin", "remaining": count, "has_progress": has_progress})

    await_remaining(2, has_progress=False)
    refused(mender, "POST", f"{path}/redrive", {}, 403, "Write on its topics")
    refused(mender, "POST", f"{path}/redrive", {"ends": None}, 400, "must be an array")
    await_remaining(2)
    secured.node.allow(acl("admin-mender", "Write", "topic", "admin-jobs"))
    first = {"ends": [{"topic": "dlq.admin", "partition": 0, "end_offset": 1}]}
    until("the redrive of the first dead letter", WITHIN,
          lambda: mender.request("POST", f"{API}{path}/redrive", first).json().get("originals") == 1)
    equal(mender.call("POST", f"{API}{path}/redrive", first)["originals"], 0, "a repeated redrive")
    await_remaining(1)
    equal(column(whole(mender, "/groups?type=share"), "lag"), [1], "the lag of the share groups")


def warns(client: HttpClient, path: str, words: str) -> bool:
    return any(words in warning for warning in client.call("GET", API + path)["warnings"])


def run_admin(suite: Suite, stack: Stack) -> None:
    for test in (describes_the_cluster, changes_topics, edits_configs, lists_and_deletes_records, resets_offsets,
                 protects_live_groups, only_previews_when_read_only, changes_users_and_acls, serves_a_denied_user):
        suite.run("admin: " + test.__name__.replace("_", " "), functools.partial(test, stack))
    if not stack.is_kafka:
        suite.run("admin: redrives with the permissions of the caller",
                  functools.partial(redrives_with_the_permissions_of_the_caller, stack))
