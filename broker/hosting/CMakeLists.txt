# Which partitions are here.
moldau_library(broker_hosting
  SOURCES directory_watch.cc diverged_replicas.cc hosting.cc hosting_chores.cc hosting_close.cc hosting_configs.cc
    hosting_follower_starts.cc hosting_open.cc hosting_remove.cc hosting_scrub.cc hosting_start.cc hosting_tiers.cc
    partition_table.cc pending_replicas.cc replica_copy.cc replica_inventory.cc replica_moves.cc size_report.cc
    stray_replicas.cc tier_epoch.cc tiered_space.cc
  DEPS broker_partition broker_node)
moldau_test(broker_hosting_test SOURCES directory_watch_test.cc partition_table_test.cc replica_copy_test.cc
    size_report_test.cc stray_replicas_test.cc pending_replicas_test.cc tiered_space_test.cc
  DEPS broker_hosting sim_world sim_disk)

# Tiered logs with seeded defects, for their own tests.
moldau_mutants(tiered_log_mutants
  SOURCES tiered_log_mutants.cc tiered_space_test.cc ../log/log_tiers_test.cc ../partition/tiers_test.cc
    ../partition/manifest_wait_test.cc
  MUTABLE broker_hosting broker_partition broker_replica broker_log DEPS sim_world sim_disk GTest::gtest)
