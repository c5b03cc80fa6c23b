# The coordinators: the cores in broker/group, broker/txn and broker/share_state over their topics.
moldau_library(broker_coordination
  SOURCES coordinator_topic.cc group_config.cc group_coordinators.cc group_log.cc
    group_orders.cc group_shard.cc group_topics.cc
    producer_ids.cc relocating_partition.cc relocation_scan.cc relocator.cc shard.cc txn_coordinators.cc txn_markers.cc
    hanging_txns.cc marker_batches.cc txn_checks.cc txn_shard.cc
    share_coordinators.cc share_state_client.cc share_state_wire.cc
  DEPS broker_group broker_txn broker_share_state broker_replication)
moldau_test(broker_coordination_test SOURCES relocation_scan_test.cc DEPS broker_coordination)
