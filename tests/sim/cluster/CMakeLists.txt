# Controllers and brokers, each on a simulated machine of its own, with Kafka clients.
moldau_library(sim_cluster
  SOURCES broker_machine.cc cluster.cc controller_machine.cc disk_backup.cc mischief.cc move_watch.cc
    operated_cluster.cc stored_batches.cc clients/fresh_readers.cc clients/hasty_producer.cc clients/insistent_admin.cc
    clients/keepers.cc clients/leader_client.cc clients/load.cc clients/operator_client.cc clients/tail_reader.cc
    clients/newcomers.cc clients/step_producer.cc workloads/absences_workload.cc
    clients/txn_keeper.cc clients/writer.cc workloads/access_workload.cc workloads/balance_workload.cc
    workloads/changing_minimum_workload.cc workloads/client_workload.cc workloads/cluster_workload.cc
    workloads/coordinators_workload.cc workloads/damaged_headers_workload.cc workloads/deletions_workload.cc
    workloads/frozen_controller_workload.cc workloads/lookups_workload.cc workloads/lost_leader_workload.cc
    hundred_brokers_workload.cc workloads/topic_ages_workload.cc
    workloads/quiet_workload.cc workloads/restores_workload.cc workloads/rot_workload.cc
    workloads/lost_segments_workload.cc workloads/refused_batch_workload.cc workloads/replaced_coordinator_workload.cc
    workloads/sick_controllers_workload.cc workloads/slow_follower_workload.cc
    workloads/silent_leader_workload.cc workloads/throttle_workload.cc workloads/upgrade_workload.cc
    tier/record_account.cc
  DEPS sim_node client control)
moldau_library(sim_registry SOURCES workloads/registry_workload.cc DEPS sim_cluster gateway_schema_store)
moldau_library(sim_link
  SOURCES link/batch_tree.cc link/link_admin.cc link/link_faults.cc link/link_groups.cc link/truncated_group.cc
    link/link_commands.cc link/link_outcome.cc
    link/link_producer.cc link/link_workload.cc link/log_watch.cc link/site.cc link/two_sites.cc
  DEPS sim_cluster)
moldau_library(sim_share
  SOURCES share/share_clients.cc share/share_ledger.cc share/share_workload.cc share/txn_writer.cc
  DEPS sim_cluster)
moldau_library(sim_restore SOURCES owners/owners_workload.cc owners/tenant.cc
  restore/generation.cc restore/partial_copy.cc restore/restore_workload.cc undo/undo_workload.cc DEPS sim_link)
moldau_library(sim_product
  SOURCES product/applications.cc product/audit.cc product/deployment.cc product/features.cc product/ledger.cc
    product/ledger_producer.cc product/link_procedures.cc product/standby.cc product/procedures.cc product/product_workload.cc
    product/lost_source.cc product/moved_groups.cc product/workers.cc
  DEPS sim_restore admin client_share)
moldau_test(sim_cluster_test SOURCES cluster_test.cc DEPS sim_cluster sim_share host_allocator
  FIRST sim_world sim_disk ${moldau_data_path} sim_cluster)
moldau_library(sim_tier
  SOURCES tier/batch_ledger.cc tier/bucket_watch.cc tier/bypass_workload.cc tier/one_bucket_fault.cc tier/roaming_reader.cc
    tier/tiered_cluster.cc tier/tiered_failback.cc tier/tiered_gaps.cc
    tier/tiered_operations.cc tier/tiered_unclean.cc tier/tiered_workload.cc
  DEPS sim_cluster sim_share)
moldau_test(sim_dead_directory_test SOURCES dead_directory_test.cc fetchers_test.cc DEPS sim_cluster)

# The same with seeded defects.
find_package(nlohmann_json REQUIRED)  # The second copy of `admin` links it.
moldau_mutants(sim_cluster_mutants SOURCES cluster_mutants.cc
  MUTABLE broker_api broker_access broker_coordination broker_replication broker_hosting broker_partition broker_log broker_replica
    broker_share broker_share_core broker_backup broker_tier_core
    broker_membership broker_group broker_txn broker_link control meta cluster controller_node place raft gateway_schema_store
    broker_tier broker_tier_cleanup broker_tier_read broker_fetch admin
  DEPS sim_product sim_tier sim_restore sim_link sim_registry sim_share sim_cluster)
moldau_mutants(sim_share_mutants
  SOURCES share/share_mutants.cc ${PROJECT_SOURCE_DIR}/broker/group/share/share_state_rules_test.cc
    ${PROJECT_SOURCE_DIR}/broker/share/core/selection_test.cc ${PROJECT_SOURCE_DIR}/broker/share/core/window_test.cc
  MUTABLE broker_group broker_share_core DEPS GTest::gmock)
moldau_mutants(sim_link_mutants
  SOURCES link/link_mutants.cc ${PROJECT_SOURCE_DIR}/broker/link/core/followed_test.cc
    ${PROJECT_SOURCE_DIR}/broker/link/core/promotion_query_test.cc
    ${PROJECT_SOURCE_DIR}/broker/link/sync/group_holds_test.cc
    ${PROJECT_SOURCE_DIR}/broker/partition/mirror_copies_test.cc
  MUTABLE broker_link broker_partition DEPS sim_world sim_disk GTest::gmock)
