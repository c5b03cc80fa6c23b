moldau_library(cluster
  SOURCES decide_describe.cc decide_update_features.cc feature_versions.cc relocation.cc brokers/decide_broker.cc
    brokers/decide_fence.cc brokers/directory_report.cc brokers/replica_report.cc health/coordinator_loads.cc
    health/decide_health.cc health/broker_alerts.cc partitions/decide_alter_partition.cc partitions/decide_drain.cc
    partitions/decide_elect_leaders.cc partitions/decide_reassign.cc partitions/decide_rebalance.cc
    partitions/movement.cc partitions/partition_change.cc partitions/replica_sizes.cc security/audit_calls.cc
    security/callers.cc security/decide_access.cc topics/config_effects.cc topics/decide_alter_configs.cc
    topics/decide_create_partitions.cc topics/decide_create_topics.cc topics/decide_delete_topics.cc
    topics/tiering_rules.cc
    topics/topic_rules.cc brokers/producer_id_allocator.cc links/decide_alter_link.cc links/decide_describe_links.cc
    links/decide_mirrors.cc links/decide_sync_link.cc links/link_metrics.cc links/link_reports.cc links/link_rules.cc
    links/mirror_states.cc links/accepted_configs.cc tier/decide_alter_bucket.cc tier/decide_topic_restore.cc
    partitions/large_change.cc links/groups_ahead.cc
    capacity.cc health/decide_losses.cc health/link_health.cc health/metadata_usage.cc
    health/rack_notices.cc topics/preferred_rack.cc
  DEPS base config wire meta place proto)
moldau_test(cluster_test
  SOURCES brokers/decide_directories_test.cc brokers/decide_fence_test.cc brokers/decide_replicas_test.cc
    decide_describe_test.cc feature_versions_test.cc health/decide_health_test.cc health/partition_health_test.cc
    links/decide_alter_link_test.cc links/decide_describe_links_test.cc links/decide_mirrors_test.cc
    links/decide_sync_link_test.cc partitions/decide_alter_partition_test.cc partitions/decide_movement_test.cc
    partitions/replica_sizes_test.cc random_cluster.cc random_cluster_directories.cc random_cluster_test.cc
    security/audit_calls_test.cc security/callers_test.cc security/decide_access_test.cc
    tier/decide_alter_bucket_test.cc topics/decide_configs_test.cc topics/decide_topics_test.cc
    topics/tiering_rules_test.cc topics/topic_clock_test.cc tier/decide_topic_restore_test.cc
    partitions/large_change_test.cc links/groups_ahead_test.cc links/mirror_states_test.cc
    capacity_test.cc health/decide_losses_test.cc health/link_health_test.cc topics/preferred_rack_test.cc
  DEPS cluster)
find_package(rapidcheck REQUIRED)
target_link_libraries(cluster_test PRIVATE rapidcheck)

# The same random cluster over decisions with seeded defects. The sanitizers have nothing to find in them.
if(NOT CMAKE_CXX_FLAGS MATCHES "fsanitize")
  moldau_with_defects(twins cluster meta)
  moldau_test(cluster_mutants_test SOURCES mutants_test.cc random_cluster.cc random_cluster_directories.cc
    DEPS ${twins} cluster)
  target_compile_definitions(cluster_mutants_test PRIVATE MOLDAU_MUTANTS)
endif()
