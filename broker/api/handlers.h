// The APIs that this broker serves: a row here is all that says so. Each has its handler in a .cc
// named after it, a guard (guard.h), a row in permissions.h, and its messages in
// common/wire/schema/api. Produce has no row: the session runs all of it that one wake brought
// together (produce.cc).
#pragma once

#include "broker/api/handler.h"

// The handler, the stem of its messages, and the versions that are right from the first to the
// last: what is advertised. In order of Kafka's keys.
#define MOLDAU_API_HANDLERS(X)                                           \
  X(fetch, Fetch, 4, 18)                                                 \
  X(list_offsets, ListOffsets, 1, 11)                                    \
  X(metadata, Metadata, 0, 13)                                           \
  X(offset_commit, OffsetCommit, 2, 10)                                  \
  X(offset_fetch, OffsetFetch, 1, 10)                                    \
  X(find_coordinator, FindCoordinator, 0, 6)                             \
  X(join_group, JoinGroup, 0, 9)                                         \
  X(heartbeat, Heartbeat, 0, 4)                                          \
  X(leave_group, LeaveGroup, 0, 5)                                       \
  X(sync_group, SyncGroup, 0, 5)                                         \
  X(describe_groups, DescribeGroups, 0, 6)                               \
  X(list_groups, ListGroups, 0, 5)                                       \
  X(sasl_handshake, SaslHandshake, 0, 1)                                 \
  X(api_versions, ApiVersions, 0, 5)                                     \
  X(create_topics, CreateTopics, 2, 7)                                   \
  X(delete_topics, DeleteTopics, 1, 6)                                   \
  X(delete_records, DeleteRecords, 0, 2)                                 \
  X(init_producer_id, InitProducerId, 0, 5)                              \
  X(offset_for_leader_epoch, OffsetForLeaderEpoch, 2, 4)                 \
  X(add_partitions_to_txn, AddPartitionsToTxn, 0, 5)                     \
  X(add_offsets_to_txn, AddOffsetsToTxn, 0, 4)                           \
  X(end_txn, EndTxn, 0, 5)                                               \
  X(write_txn_markers, WriteTxnMarkers, 1, 2)                            \
  X(txn_offset_commit, TxnOffsetCommit, 0, 5)                            \
  X(describe_acls, DescribeAcls, 1, 3)                                   \
  X(create_acls, CreateAcls, 1, 3)                                       \
  X(delete_acls, DeleteAcls, 1, 3)                                       \
  X(describe_configs, DescribeConfigs, 1, 4)                             \
  X(alter_configs, AlterConfigs, 0, 2)                                   \
  X(alter_replica_log_dirs, AlterReplicaLogDirs, 1, 2)                   \
  X(describe_log_dirs, DescribeLogDirs, 1, 5)                            \
  X(sasl_authenticate, SaslAuthenticate, 0, 2)                           \
  X(create_partitions, CreatePartitions, 0, 3)                           \
  X(delete_groups, DeleteGroups, 0, 3)                                   \
  X(elect_leaders, ElectLeaders, 0, 2)                                   \
  X(incremental_alter_configs, IncrementalAlterConfigs, 0, 1)            \
  X(alter_partition_reassignments, AlterPartitionReassignments, 0, 1)    \
  X(list_partition_reassignments, ListPartitionReassignments, 0, 0)      \
  X(offset_delete, OffsetDelete, 0, 0)                                   \
  X(describe_client_quotas, DescribeClientQuotas, 0, 1)                  \
  X(alter_client_quotas, AlterClientQuotas, 0, 1)                        \
  X(describe_user_scram_credentials, DescribeUserScramCredentials, 0, 0) \
  X(alter_user_scram_credentials, AlterUserScramCredentials, 0, 0)       \
  X(describe_quorum, DescribeQuorum, 0, 2)                               \
  X(update_features, UpdateFeatures, 0, 2)                               \
  X(describe_cluster, DescribeCluster, 0, 2)                             \
  X(describe_producers, DescribeProducers, 0, 0)                         \
  X(unregister_broker, UnregisterBroker, 0, 0)                           \
  X(describe_transactions, DescribeTransactions, 0, 0)                   \
  X(list_transactions, ListTransactions, 0, 2)                           \
  X(consumer_group_heartbeat, ConsumerGroupHeartbeat, 0, 1)              \
  X(consumer_group_describe, ConsumerGroupDescribe, 0, 1)                \
  X(get_telemetry_subscriptions, GetTelemetrySubscriptions, 0, 0)        \
  X(push_telemetry, PushTelemetry, 0, 0)                                 \
  X(list_config_resources, ListConfigResources, 0, 1)                    \
  X(describe_topic_partitions, DescribeTopicPartitions, 0, 0)            \
  X(share_group_heartbeat, ShareGroupHeartbeat, 1, 1)                    \
  X(share_group_describe, ShareGroupDescribe, 1, 1)                      \
  X(share_fetch, ShareFetch, 1, 2)                                       \
  X(share_acknowledge, ShareAcknowledge, 1, 2)                           \
  X(add_raft_voter, AddRaftVoter, 0, 1)                                  \
  X(remove_raft_voter, RemoveRaftVoter, 0, 0)                            \
  X(initialize_share_group_state, InitializeShareGroupState, 0, 0)       \
  X(read_share_group_state, ReadShareGroupState, 0, 0)                   \
  X(write_share_group_state, WriteShareGroupState, 0, 1)                 \
  X(delete_share_group_state, DeleteShareGroupState, 0, 0)               \
  X(read_share_group_state_summary, ReadShareGroupStateSummary, 0, 1)    \
  X(streams_group_heartbeat, StreamsGroupHeartbeat, 0, 1)                \
  X(streams_group_describe, StreamsGroupDescribe, 0, 1)                  \
  X(describe_share_group_offsets, DescribeShareGroupOffsets, 0, 1)       \
  X(alter_share_group_offsets, AlterShareGroupOffsets, 0, 0)             \
  X(delete_share_group_offsets, DeleteShareGroupOffsets, 0, 0)

// Served to those who know of it: not Kafka's, so not advertised.
// clang-format off
#define MOLDAU_OWN_HANDLERS(X)                              \
  X(moldau_admin, MoldauAdmin, 0, 0)                        \
  X(moldau_describe_tiers, MoldauDescribeTiers, 0, 0)       \
  X(moldau_relocate, MoldauRelocate, 0, 0)                  \
  X(moldau_log_base, MoldauLogBase, 0, 0)                   \
  X(moldau_share_receive, MoldauShareReceive, 0, 0)         \
  X(moldau_share_acknowledge, MoldauShareAcknowledge, 0, 0) \
  X(moldau_share_describe, MoldauShareDescribe, 0, 0)       \
  X(moldau_share_subscribe, MoldauShareSubscribe, 0, 1)
// clang-format on

#define MOLDAU_DECLARE(function, Message, version_min, version_max)      \
  namespace wire {                                                       \
  struct Message##Request;                                               \
  struct Message##Response;                                              \
  }                                                                      \
  namespace broker::api {                                                \
  bool guard(Context& context, wire::Message##Request& request,          \
             Reply<wire::Message##Response>& reply);                     \
  void function(Context& context, const wire::Message##Request& request, \
                Reply<wire::Message##Response> reply);                   \
  }
MOLDAU_API_HANDLERS(MOLDAU_DECLARE)
MOLDAU_OWN_HANDLERS(MOLDAU_DECLARE)
#undef MOLDAU_DECLARE
