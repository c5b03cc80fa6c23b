moldau_library(broker_group
  SOURCES group_coordinator.cc group_lifecycle.cc group_table.cc partition_of.cc record_codec.cc shard_log.cc
    streams/group_topology.cc streams/reported_offsets.cc streams/streams_admission.cc streams/streams_beat.cc
    streams/streams_describe.cc streams/streams_group.cc streams/streams_heartbeat.cc streams/streams_member.cc
    streams/streams_membership.cc streams/streams_reconcile.cc streams/streams_record.cc streams/streams_response.cc
    streams/task_holders.cc
    classic/classic_group.cc classic/classic_requests.cc classic/classic_rules.cc classic/describe.cc classic/join.cc
    classic/membership.cc classic/rebalance.cc classic/sync.cc consumer/consumer_assignor.cc consumer/consumer_codec.cc
    consumer/consumer_describe.cc consumer/consumer_expression.cc consumer/consumer_group.cc
    consumer/consumer_heartbeat.cc consumer/consumer_members.cc consumer/consumer_offsets.cc
    consumer/consumer_protocol.cc consumer/consumer_reconcile.cc consumer/consumer_target.cc epochs/assignment_pacer.cc
    epochs/topics_hash.cc migration/classic_member_rules.cc migration/protocol_migration.cc offsets/expire.cc
    offsets/offset_rules.cc offsets/offset_store.cc offsets/repeat.cc offsets/txn_offsets.cc
    streams/assign/active_tasks.cc streams/assign/standby_tasks.cc streams/assign/task_assignor.cc
    streams/assign/topology.cc
    share/share_assignor.cc share/share_codec.cc share/share_group.cc share/share_rules.cc share/share_state_rules.cc
    share/shared_topics.cc share/awaited_topics.cc footprint.cc shard_budget.cc
  DEPS base wire)
pkg_check_modules(re2 REQUIRED IMPORTED_TARGET GLOBAL re2)
target_link_libraries(broker_group PRIVATE PkgConfig::re2)
moldau_test(broker_group_test
  SOURCES describe_test.cc durability_test.cc record_codec_test.cc shard_log_test.cc classic/join_test.cc
    classic/membership_test.cc consumer/consumer_assignor_test.cc consumer/consumer_captured_test.cc
    consumer/consumer_heartbeat_test.cc consumer/consumer_pace_test.cc consumer/consumer_replay_test.cc
    epochs/epoch_group_test.cc migration/protocol_migration_test.cc offsets/offset_store_test.cc
    offsets/offsets_test.cc offsets/repeat_test.cc offsets/txn_offsets_test.cc
    streams/assign/task_assignor_test.cc streams/assign/topology_test.cc
    share/share_assignor_test.cc share/share_rules_test.cc share/share_state_rules_test.cc
    streams/streams_group_test.cc streams/streams_heartbeat_test.cc shard_budget_test.cc
  DEPS broker_group)
find_package(rapidcheck REQUIRED)
target_link_libraries(broker_group_test PRIVATE rapidcheck)
