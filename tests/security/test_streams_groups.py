"""The broker creates the internal topics of a Streams group with the permissions and the quota of a member."""

from client.streams_requests import MISSING_INTERNAL_TOPICS, StreamsMember, subtopology
from harness.checks import check, equal
from harness.wait import until
from security.secured_node import SecuredNode, World, acl

FAILURES = "moldau_streams_group_topic_creation_failures_total"


def test_internal_topics_need_a_members_permission_and_quota(world: World) -> None:
    with SecuredNode(world, {"group.streams.initial.rebalance.delay.ms": 0}) as node:
        node.add_topic("input")
        node.add_users("bob")
        node.allow(acl("bob", "Read", "group"), acl("bob", "Describe", "topic"))

        def member(group: str, *changelogs: dict[str, object]) -> StreamsMember:
            return StreamsMember(node.authenticate("bob"), group, [subtopology("0", ["input"], changelogs)])

        def topics() -> set[str]:
            return {each["Name"] for each in node.admin.metadata()["Topics"]} - {"__consumer_offsets"}

        compacted = [{"Key": "cleanup.policy", "Value": "compact"}]
        first = member("first", {"Name": "app-store", "TopicConfigs": compacted})
        first.await_status(MISSING_INTERNAL_TOPICS, "Unauthorized to CREATE on topics app-store")
        equal(topics(), {"input"}, "the topics after a denial")
        until("the metric counts the denial", 30, lambda: node.metric(FAILURES))

        node.allow(acl("bob", "Create", "topic", "app-*"))
        equal(first.await_tasks(), [{"SubtopologyId": "0", "Partitions": [0]}], "the tasks")
        asked = [{"ResourceType": 2, "ResourceName": "app-store", "ConfigurationKeys": ["cleanup.policy"]}]
        configs = node.admin.ask("DescribeConfigs", 4, Resources=asked)["Results"][0]["Configs"]
        equal(configs[0]["Value"], "compact", "the config that the topology asked for")

        replicated = member("second", {"Name": "app-wide", "ReplicationFactor": 3})
        replicated.await_status(MISSING_INTERNAL_TOPICS, "Creation failed: app-wide (")

        entity = [{"EntityType": "user", "EntityName": "bob"}]
        limit = [{"Key": "controller_mutation_rate", "Value": 0.001}]
        node.change("AlterClientQuotas", 1, Entries=[{"Entity": entity, "Ops": limit}])
        member("third", {"Name": "app-within"}).await_tasks()
        member("fourth", {"Name": "app-beyond"}).await_status(MISSING_INTERNAL_TOPICS, "controller_mutation_rate")
        check("app-beyond" not in topics(), "a topic was created beyond the quota")
