# The groups workload: tests/sim/main.cc runs it; the test runs a few fixed seeds, each twice.
moldau_library(sim_groups
  SOURCES consumer.cc consumer_groups.cc epoch_consumer.cc epoch_consumer_classic.cc fault_plan.cc groups.cc
    shard_connection.cc shard_server.cc stream_thread.cc streams_groups.cc
  DEPS sim_world broker_group)
moldau_test(sim_groups_test
  SOURCES groups_test.cc shard_test.cc
  DEPS sim_groups sim_world sim_disk broker_coordination
  FIRST sim_world broker_group sim_groups)
