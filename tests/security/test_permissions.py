"""Users with all kinds of permissions send every API in every version.

A run against Apache Kafka records its responses. Moldau's must have the same errors, show and hide the same resources,
and list the same authorized operations."""

import collections
import gzip
import json
import pathlib
import random
import re

from client.compare import messages
from client.streams_requests import StreamsMember, subtopology
from harness.checks import check, equal
from harness.wait import until
from security import permissions
from security.peer import disconnects, records
from security.requests_by_api import ANY_ACL, NAMES, requests, topics
from security.secured_node import OPERATIONS, RESOURCES, SecuredNode, acl, credential

FOR_KAFKA_TOO = True
NAMING = {
    "Name",
    "Topic",
    "TopicName",
    "GroupId",
    "Key",
    "TransactionalId",
    "ResourceName",
    "ResourceType",
    "User",
    "NumPartitions",
}
OF_THE_NODE = {
    "ApiKeys",
    "SupportedFeatures",
    "FinalizedFeatures",
    "Nodes",
    "Observers",
    "Brokers",
    "AbortedTransactions",
}


def as_kafka(world, name, answers):
    path = pathlib.Path(__file__).parent / "recorded" / f"{name}.json.gz"
    if world.is_kafka:
        path.write_bytes(gzip.compress(json.dumps(answers).encode(), mtime=0))
    kafka = json.loads(gzip.decompress(path.read_bytes()))
    check(kafka.keys() == answers.keys(), "other requests were recorded: ./dev test security --against kafka")
    for key in kafka:
        if key.startswith("AlterShareGroupOffsets ") and not world.is_kafka:
            # Kafka tells the ID of a topic that it refuses (error 29), and so that it exists. Moldau must not.
            kafka[key] = re.sub(r" #\S+ \[29]", " [29]", kafka[key])
    wrong = {key.split()[0]: key for key in answers if answers[key] != kafka[key]}
    check(not wrong, "\n".join(f"{k}\n  Kafka  {kafka[k]}\n  Moldau {answers[k]}" for k in wrong.values()))
    return f"{len(answers)} answers as Apache Kafka's"


def outline(answer, ids):
    parts = []
    for key, value in answer.items():
        if key in ("Configs", "Records"):
            parts += [key] if value else []
        elif isinstance(value, list) and key not in OF_THE_NODE:
            inner = sorted(outline(each, ids) for each in value if isinstance(each, dict))
            parts += [f"[{', '.join(inner)}]"] if inner else []
        elif key == "TopicId":
            parts += [f"#{name}" for name in ids if ids[name] == value]
        elif key in NAMING or key.endswith("ErrorCode") or (key.endswith("Operations") and not answer.get("ErrorCode")):
            parts.append(str(value))
    return " ".join(parts)


def users():
    """Defines users with each single permission, with and without each part of a table row, and with all but one
    denied."""
    sets = {(), *(((resource, operation),) for resource in RESOURCES for operation in OPERATIONS)}
    for row in permissions.rows():
        needed = tuple((resource, row[resource]) for resource in RESOURCES if resource in row)
        sets |= {needed, *(needed[:i] + needed[i + 1 :] for i in range(len(needed)))}
    found = {}
    for grants in sorted(sets):
        name = "+".join("-".join(each) for each in grants) or "nobody"
        found[name] = [acl(name, operation, resource, "ok.*") for resource, operation in grants]
    for operation in "Describe", "Read", "Write":
        name = f"all-but-{operation}"
        found[name] = [
            acl(name, what, each, "ok.*", what == "All") for each in RESOURCES for what in ("All", operation)
        ]
    found["elsewhere"] = [acl("elsewhere", "All", each, host="192.0.2.1") for each in RESOURCES]
    return found


def join(peer, group, **subscription):
    return peer.ask(
        "ConsumerGroupHeartbeat",
        1,
        GroupId=group,
        MemberId="m",
        RebalanceTimeoutMs=9000,
        TopicPartitions=[],
        **subscription,
    )


def create_resources(node):
    ids = {"ok.missing": "1" * 32, "no.missing": "2" * 32}
    ids |= {name: node.add_topic(name) for name in (*NAMES[:2], "ok.gone", "no.gone")}
    ask = node.admin.ask
    for kind in 0, 1:
        until(
            "coordinators",
            30,
            lambda kind=kind: not ask("FindCoordinator", 1, Key="x", KeyType=kind)["ErrorCode"],
            every=0.02,
        )
    share = {"KeyType": 2, "CoordinatorKeys": [f"x:{'A' * 22}:0"]}
    until("share coordinators", 30, lambda: not ask("FindCoordinator", 6, **share)["Coordinators"][0]["ErrorCode"])
    for name in NAMES[:2]:
        ask("Produce", 9, Acks=-1, TimeoutMs=9000, TopicData=[records(name)])
        until(
            "a member",
            30,
            lambda n=name: (join(node.admin, f"ok.reads.{n}", SubscribedTopicNames=[n])["Assignment"] or {}).get(
                "TopicPartitions"
            ),
            every=0.02,
        )
        streams = StreamsMember(node.admin, f"ok.runs.{name}", [subtopology("0", [name])])
        streams.beat()
        streams.leave()
        ask("OffsetCommit", 8, GroupId=name, Topics=topics(ids, {}, NAMES[:2]))
        begin = {"TransactionalId": name, "TransactionTimeoutMs": 900_000}
        until("a producer id", 30, lambda begin=begin: not ask("InitProducerId", 1, **begin)["ErrorCode"], every=0.02)
        own = {**ask("InitProducerId", 1, **begin), **begin, "Topics": topics(ids, 0, NAMES[:2])}
        ask("AddPartitionsToTxn", 1, **{f"V3AndBelow{key}": value for key, value in own.items()})
    return ids


def create_share_groups(node: SecuredNode) -> None:
    """Creates a share group with a member for each topic, and one without members or offsets."""
    ask = node.admin.ask
    for name in NAMES[:2]:
        joining = {"GroupId": f"ok.shares.{name}", "MemberId": "m", "SubscribedTopicNames": [name]}
        until(
            "a member of a share group",
            60,
            lambda body=joining: (ask("ShareGroupHeartbeat", 1, **body)["Assignment"] or {}).get("TopicPartitions"),
            every=0.02,
        )
    for epoch in 0, -1:
        beat = {"GroupId": "ok.queue", "MemberId": "m", "MemberEpoch": epoch, "SubscribedTopicNames": ["ok.missing"]}
        until("a share group", 30, lambda body=beat: not ask("ShareGroupHeartbeat", 1, **body)["ErrorCode"], every=0.02)


def test_every_api_and_version_is_allowed_denied_and_hidden_as_by_kafka(world):
    long = {f"group.consumer.{key}session.timeout.ms": 3_000_000 for key in ("", "max.")}
    long |= {f"group.share.{key}session.timeout.ms": 3_000_000 for key in ("", "max.")}
    # Moldau accepts brokers only on the inter-broker listener.
    inside = {} if world.is_kafka else {"inter.broker.listener.name": "SASL_SSL"}
    with SecuredNode(world, {"auto.create.topics.enable": "false", **long, **inside}) as node:
        ids, grants, answers = create_resources(node), users(), {}
        create_share_groups(node)
        node.add_users(*grants)
        node.allow(*(each for acls in grants.values() for each in acls))
        peers = {user: node.authenticate(user) for user in grants}
        for api in (row["api"] for row in permissions.rows() if not row["api"].startswith("Moldau")):
            first, last = messages.versions(api)
            for version in range(3 if api == "Produce" else first, last + 1):
                bodies = requests(ids, version)[api]
                for user, peer in peers.items():
                    for i, body in enumerate(bodies):
                        answer = peer.ask(api, version, **body)
                        answers[f"{api} {version} #{i} by {user}"] = outline(answer, ids)
                    for each in answer["Responses"] if api == "DeleteTopics" else []:
                        if not each["ErrorCode"]:
                            node.change("Metadata", 1)
                            ids[each["Name"]] = node.add_topic(each["Name"])
                            bodies = requests(ids, version)[api]
        return as_kafka(world, "rights", answers)


def random_change(rng):
    """Returns an API and a request. Most requests are valid, and some are wrong in one way."""
    pick = rng.choice

    def mostly(usual, *odd):
        return pick(odd if rng.random() < 0.08 else usual)

    def entity(type_):
        return {"EntityType": type_, "EntityName": pick([None, "192.0.2.1" if type_ == "ip" else pick("ab")])}

    rule = acl(
        pick("ab*"),
        pick(["Read", "All"]),
        pick(["topic", "group"]),
        pick(["*", "a", "ab", "a*", "ab*"]),
        pick([True, False]),
    )
    wrong = mostly([{}], {"ResourceName": ""}, {"ResourceType": 4}, {"Principal": "bare"})
    filter_ = ANY_ACL | {
        "PrincipalFilter": f"User:{pick('ab*')}",
        "ResourceNameFilter": pick([None, "a", "abc", "*"]),
        "PatternTypeFilter": pick([1, 2, 3, 4]),
        "Operation": pick([1, 2, 3]),
    }
    types = mostly([["user"], ["client-id"], ["user", "client-id"], ["ip"]], ["ip", "user"], ["other"], [])
    keys = ["connection_creation_rate"] if types == ["ip"] else ["producer_byte_rate", "request_percentage"]
    op = {
        "Key": mostly(keys, "other", "connection_creation_rate"),
        "Value": mostly([1e6, 2e6], 0, -1, 1e6 + 0.5),
        "Remove": rng.random() < 0.3,
    }
    parts = [
        {"EntityType": e["EntityType"], "Match": e["EntityName"], "MatchType": 0 if e["EntityName"] else pick([1, 2])}
        for e in map(entity, types)
    ]
    user = credential(pick("abc"), pick([256, 512])) | mostly(
        [{}], {"Iterations": 9}, {"Iterations": 99999}, {"Name": ""}, {"Mechanism": 7}
    )
    return pick(
        [
            *[("CreateAcls", {"Creations": [rule | wrong]})] * 3,
            ("DescribeAcls", filter_),
            ("DeleteAcls", {"Filters": [filter_] * pick([1, 2])}),
            *[("AlterClientQuotas", {"Entries": [{"Entity": [*map(entity, types)], "Ops": [op]}]})] * 2,
            ("DescribeClientQuotas", {"Components": parts, "Strict": pick([True, False])}),
            ("AlterUserScramCredentials", {"Upsertions": [user]}),
            ("AlterUserScramCredentials", {"Deletions": [user]}),
            ("DescribeUserScramCredentials", {"Users": pick([None, [{"Name": pick("abc")}, {"Name": pick("abc")}]])}),
        ]
    )


def in_order(value):
    if isinstance(value, dict):
        return {key: in_order(each) for key, each in value.items() if key not in ("ErrorMessage", "ThrottleTimeMs")}
    return sorted(map(in_order, value), key=str) if isinstance(value, list) else value


def test_acls_users_and_quotas_are_changed_and_found_as_in_kafka(world):
    rng, answers = random.Random(1), {}
    with SecuredNode(world) as node:
        for step in range(400):
            api, body = random_change(rng)
            answers[f"{api} {step} {body}"] = in_order(node.change(api, rng.randint(*messages.versions(api)), **body))

        def everything():
            asked = ("DescribeAcls", 1), ("DescribeClientQuotas", 1), ("DescribeUserScramCredentials", 0)
            return [in_order(node.peer("PLAINTEXT").ask(api, version, **ANY_ACL)) for api, version in asked]

        if not world.is_kafka:
            before = everything()
            node.node.kill()
            node.node.start()
            equal(everything(), before, "after kill -9")
    return as_kafka(world, "changes", answers)


def test_acls_on_open_connections_auto_creation_and_regular_expressions(world):
    with SecuredNode(world) as node:
        ids = create_resources(node)
        node.add_users("bob")
        bob = node.authenticate("bob")
        node.allow(
            acl("bob", "Read", "topic", "ok.t*", host="127.0.0.1"),
            acl("bob", "Read", "group"),
            acl("bob", "Create", "topic", "ok.two"),
        )
        got = until(
            "topics",
            30,
            lambda: (join(bob, "g", SubscribedTopicRegex=".*")["Assignment"] or {}).get("TopicPartitions"),
            every=0.02,
        )
        equal([each["TopicId"] for each in got], [ids["ok.there"]], "what the expression finds")
        told = bob.ask("Metadata", 12, Topics=[{"Name": "ok.two"}, {"Name": "ok.three"}])["Topics"]
        equal([each["Name"] for each in told if each["ErrorCode"] == 29], ["ok.three"], "what may not be created")
        until(
            "made",
            30,
            lambda: sorted(each["Name"] for each in bob.metadata()["Topics"]) == ["ok.there", "ok.two"],
            every=0.02,
        )

        def error(answer):
            return answer["Responses"][0]["Partitions"][0]["ErrorCode"]

        equal(error(bob.fetch("ok.there", ReplicaId=2)), 29, "a client that says it follows")
        first = bob.fetch("ok.there", SessionEpoch=0)
        equal(error(first), 0, "a fetch")
        node.allow(acl("*", "Read", "topic", "ok.there", allow=False))
        equal(
            error(bob.ask("Fetch", 12, SessionId=first["SessionId"], SessionEpoch=1)), 29, "its session, after a denial"
        )
        check(
            disconnects(lambda: bob.ask("Produce", 9, Acks=0, TopicData=[records("ok.there")])),
            "acks=0 is told by the end",
        )


def test_without_an_authorizer_and_with_an_open_one(world):
    with SecuredNode(world, {"authorizer.class.name": None}) as node:
        told = [
            node.admin.ask(api, 1, **requests(collections.defaultdict(str), 1)[api][0])
            for api in ("DescribeAcls", "CreateAcls", "DeleteAcls")
        ]
        equal([outline(each, {}) for each in told], ["54", "[54]", "[54]"], "SECURITY_DISABLED")
    with SecuredNode(world, {"allow.everyone.if.no.acl.found": "true"}) as node:
        node.change("DeleteAcls", 1, Filters=[ANY_ACL])
        node.add_topic("open")
        node.add_topic("ruled")
        node.allow(acl("bob", "Read", "topic", "rul*"))
        equal([each["Name"] for each in node.authenticate().metadata()["Topics"]], ["open"], "what has no rule is open")


def test_the_page_of_permissions_is_the_table(_):
    check(permissions.PAGE.read_text() == permissions.page(), "run tests/security/permissions.py")
