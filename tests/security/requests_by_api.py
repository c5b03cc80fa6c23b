"""Defines requests of every API for resources that begin with "ok." or "no.", and that exist or are missing.

The requests have the fields of all versions. An allowed request changes nothing for the next one, except for the
resources named "*.gone"."""

from client.streams_requests import joining, subtopology
from security.peer import Values, records
from security.secured_node import acl

NAMES = ["ok.there", "no.there", "ok.missing", "no.missing"]
ANY_ACL = {
    "ResourceTypeFilter": 1,
    "ResourceNameFilter": None,
    "PatternTypeFilter": 1,
    "PrincipalFilter": None,
    "HostFilter": None,
    "Operation": 1,
    "PermissionType": 1,
}
Requests = dict[str, list[Values]]


def topics(ids: dict[str, str], partition: object = 0, names: list[str] = NAMES) -> list[Values]:
    return [
        {"Name": n, "Topic": n, "TopicId": ids[n], "Partitions": [partition], "PartitionIndexes": [0]} for n in names
    ]


def of_topics(ids: dict[str, str], version: int) -> Requests:
    produced = [records(name) | {"TopicId": ids[name]} for name in NAMES]
    of_transaction: Values = records("ok.there") | {"TopicId": ids["ok.there"]}
    of_transaction["PartitionData"][0]["Records"][0] |= {"transactional": True, "producer": (9999, 0, 0)}
    named = [{"Name": name} for name in NAMES]
    gone = ["ok.gone", "no.gone", "ok.missing", "no.missing"]
    metadata = {
        "AllowAutoTopicCreation": False,
        "IncludeTopicAuthorizedOperations": True,
        "IncludeClusterAuthorizedOperations": True,
    }
    by_id = [{"Name": None, "TopicId": ids[name]} for name in gone]
    configs = [
        {"ResourceType": kind, "ResourceName": name, "ConfigurationKeys": None} for kind in (2, 32) for name in NAMES
    ]
    configs += [{"ResourceType": 4, "ResourceName": "1", "ConfigurationKeys": None}]
    return {
        "Produce": [
            {"Acks": 1, "TopicData": produced},
            {"Acks": -1, "TransactionalId": "no.there", "TopicData": [of_transaction]},
        ],
        "Fetch": [{"Topics": topics(ids, {"PartitionMaxBytes": 1000})}],
        "ListOffsets": [{"ReplicaId": -1, "Topics": topics(ids, {"Timestamp": -2})}],
        "Metadata": [
            metadata | {"Topics": each} for each in (named, None if version else [], by_id if version > 11 else named)
        ],
        "CreateTopics": [
            {"validateOnly": True, "Topics": [n | {"NumPartitions": 1, "ReplicationFactor": 1} for n in named]}
        ],
        "DeleteTopics": [{"TopicNames": gone, "Topics": by_id, "TimeoutMs": 9000}],
        "DeleteRecords": [{"Topics": topics(ids, {}), "TimeoutMs": 9000}],
        "OffsetForLeaderEpoch": [{"Topics": topics(ids, {})}],
        "CreatePartitions": [
            {"ValidateOnly": True, "TimeoutMs": 9000, "Topics": [n | {"Count": 2, "Assignments": None} for n in named]}
        ],
        "DescribeProducers": [{"Topics": topics(ids)}],
        "DescribeTopicPartitions": [{"Topics": named}, {}],
        "DescribeConfigs": [{"Resources": configs}],
        "AlterConfigs": [{"Resources": configs, "ValidateOnly": True}],
        "IncrementalAlterConfigs": [{"Resources": configs, "ValidateOnly": True}],
    }


def of_groups(ids: dict[str, str], version: int) -> Requests:
    def for_both(**values: object) -> list[Values]:
        return [{"GroupId": name, "MemberId": "stranger", **values} for name in NAMES[:2]]

    asked = [topics(ids), None if version > 1 else []]
    return {
        "OffsetCommit": for_both(MemberId="", Topics=topics(ids, {})),
        "OffsetFetch": [
            one | {"Groups": for_both(MemberId=None, Topics=each)} for each in asked for one in for_both(Topics=each)
        ],
        "OffsetDelete": for_both(Topics=topics(ids, {"PartitionIndex": 7})),
        "FindCoordinator": [
            {"KeyType": kind, "Key": name, "CoordinatorKeys": NAMES} for kind in (0, 1) for name in NAMES[:2]
        ]
        + [{"KeyType": 2, "Key": "ok.there", "CoordinatorKeys": ["ok.there"]}],
        "JoinGroup": for_both(SessionTimeoutMs=1),
        "Heartbeat": for_both(),
        "LeaveGroup": for_both(Members=[{"MemberId": "stranger"}]),
        "SyncGroup": for_both(ProtocolType="consumer", ProtocolName="range"),
        "DescribeGroups": [{"Groups": NAMES, "IncludeAuthorizedOperations": True}],
        "ListGroups": [{}],
        "DeleteGroups": [{"GroupsNames": NAMES[2:]}],
        "ConsumerGroupHeartbeat": [
            one for name in NAMES[:2] for one in for_both(MemberEpoch=9, SubscribedTopicNames=[name])
        ],
        # These heartbeats are invalid, because they have a topology although they do not join.
        "StreamsGroupHeartbeat": [
            joining(group, "stranger", [subtopology("0", ["ok.there"], [{"Name": name}])]) | {"MemberEpoch": 9}
            for group in NAMES[:2]
            for name in (*NAMES[2:], "not a name")
        ],
        "StreamsGroupDescribe": [
            {"GroupIds": ["ok.runs.ok.there", "ok.runs.no.there", *NAMES], "IncludeAuthorizedOperations": True}
        ],
        "ConsumerGroupDescribe": [
            {"GroupIds": ["ok.reads.ok.there", "ok.reads.no.there", *NAMES[2:]], "IncludeAuthorizedOperations": True}
        ],
    }


def of_share_groups(ids: dict[str, str]) -> Requests:
    def for_both(**values: object) -> list[Values]:
        return [{"GroupId": name, **values} for name in ("ok.queue", "no.queue")]

    def named(partition: object) -> list[Values]:
        return [{"TopicName": name, "Partitions": [partition]} for name in NAMES]

    with_members = ["ok.shares.ok.there", "ok.shares.no.there"]
    return {
        "ShareGroupHeartbeat": [
            one for name in NAMES[:2] for one in for_both(MemberId="m", MemberEpoch=9, SubscribedTopicNames=[name])
        ],
        "ShareGroupDescribe": [{"GroupIds": [*with_members, *NAMES[2:]], "IncludeAuthorizedOperations": True}],
        # The partition does not exist, so that the answers do not depend on the share coordinator.
        "ShareFetch": for_both(MemberId="m", MaxRecords=1, Topics=topics(ids, {"PartitionIndex": 7}, NAMES[:2])),
        "ShareAcknowledge": for_both(MemberId="without-session", ShareSessionEpoch=1),
        "DescribeShareGroupOffsets": [
            {"Groups": for_both(Topics=named(0))},
            {"Groups": [{"GroupId": name, "Topics": None} for name in (*with_members, "no.queue")]},
        ],
        "AlterShareGroupOffsets": for_both(Topics=named({"PartitionIndex": 7})),
        "DeleteShareGroupOffsets": for_both(Topics=named(0)),
    }


def of_transactions(ids: dict[str, str]) -> Requests:
    pairs = [{"TransactionalId": id_, "GroupId": group, "ProducerId": 9999} for id_ in NAMES[2:] for group in NAMES[:2]]
    added = [(id_, topics(ids, 0, names)) for id_ in NAMES[2:] for names in (NAMES, NAMES[:1])]
    return {
        "InitProducerId": [{"TransactionalId": id_, "TransactionTimeoutMs": -5} for id_ in (None, *NAMES[2:])],
        "AddPartitionsToTxn": [
            {
                "V3AndBelowTransactionalId": id_,
                "V3AndBelowTopics": each,
                "Transactions": [{"TransactionalId": id_, "Topics": each}],
            }
            for id_, each in added
        ],
        "AddOffsetsToTxn": pairs,
        "EndTxn": pairs,
        "TxnOffsetCommit": [each | {"Topics": topics(ids, {})} for each in pairs],
        "WriteTxnMarkers": [{"Markers": [{"ProducerId": 9999, "Topics": topics(ids, 0, NAMES[2:])}]}],
        "DescribeTransactions": [{"TransactionalIds": NAMES}],
        "ListTransactions": [{}],
    }


def of_cluster(ids: dict[str, str]) -> Requests:
    one = topics(ids, 0, NAMES[:1])
    quota = {"Entity": [{"EntityType": "user", "EntityName": "x"}], "Ops": [{"Key": "producer_byte_rate", "Value": 1}]}
    state = {"GroupId": "ok.there", "Topics": [{"TopicId": ids["ok.missing"], "Partitions": [{}]}]}
    return {
        "ApiVersions": [{"ClientSoftwareName": "a", "ClientSoftwareVersion": "1"}],
        "SaslHandshake": [{"Mechanism": "PLAIN"}],
        "SaslAuthenticate": [{}],
        "DescribeAcls": [ANY_ACL | {"PrincipalFilter": "User:alice"}],
        "CreateAcls": [{"Creations": [acl("alice", "All", "topic")]}],
        "DeleteAcls": [{"Filters": [ANY_ACL | {"PrincipalFilter": "User:missing"}]}],
        "AlterReplicaLogDirs": [{"Dirs": [{"Path": "/missing", "Topics": one}]}],
        "DescribeLogDirs": [{"Topics": one}],
        "ElectLeaders": [{"TopicPartitions": one}],
        "AlterPartitionReassignments": [{"Topics": topics(ids, {"Replicas": None}, NAMES[:1])}],
        "ListPartitionReassignments": [{"Topics": one}, {}],
        "DescribeClientQuotas": [{}],
        "AlterClientQuotas": [{"Entries": [quota], "ValidateOnly": True}],
        "DescribeUserScramCredentials": [{"Users": [{"Name": "alice"}]}],
        "AlterUserScramCredentials": [{"Deletions": [{"Name": "missing", "Mechanism": 1}]}],
        "DescribeQuorum": [{"Topics": [{"TopicName": "__cluster_metadata", "Partitions": [{}]}]}],
        "UpdateFeatures": [{"FeatureUpdates": [{"Feature": "missing", "MaxVersionLevel": 1}]}],
        "DescribeCluster": [{"IncludeClusterAuthorizedOperations": True}],
        "UnregisterBroker": [{"BrokerId": 99}],
        "GetTelemetrySubscriptions": [{}],
        "PushTelemetry": [{}],
        "ListConfigResources": [{"ResourceTypes": [4]}],
        "AddRaftVoter": [{"ClusterId": "another"}],
        "RemoveRaftVoter": [{"ClusterId": "another"}],
        **{f"{verb}ShareGroupState": [state] for verb in ("Initialize", "Read", "Write", "Delete")},
        "ReadShareGroupStateSummary": [state],
    }


def requests(ids: dict[str, str], version: int) -> Requests:
    groups = of_groups(ids, version) | of_share_groups(ids)
    return of_topics(ids, version) | groups | of_transactions(ids) | of_cluster(ids)
