# What makes a broker one of several: followers, in-sync replicas, calls between brokers.
moldau_library(broker_replication
  SOURCES batch_restore.cc broker_peers.cc damage_repair.cc damaged_copy.cc fetch_loop.cc fetch_loop_commits.cc
    fetch_loop_rest.cc fetch_loop_session.cc isr_changes.cc leader_check.cc peer_connection.cc repairing_follower.cc
    epoch_check.cc gap_fill.cc gap_producers.cc gap_repairer.cc replica_read.cc
    replica_repairer.cc replicator.cc skip_remote.cc fetch_loop_bucket.cc
    bucket/downloader.cc bucket/object_keys.cc bucket/object_sweep.cc bucket/upload_table.cc bucket/uploader.cc
  DEPS broker_hosting client_connection)
moldau_test(broker_replication_test SOURCES damage_repair_test.cc fetch_loop_test.cc peer_connection_test.cc
    batch_restore_test.cc damaged_copy_test.cc fetcher_choice_test.cc gap_fill_test.cc
    bucket/downloader_test.cc bucket/object_sweep_test.cc bucket/uploader_test.cc
  DEPS broker_replication sim_disk sim_world)

# The loop with seeded defects, for its own tests.
moldau_mutants(fetch_loop_mutants SOURCES fetch_loop_mutants.cc fetch_loop_test.cc
  MUTABLE broker_replication DEPS sim_world GTest::gtest GTest::gmock)
