moldau_library(cluster
  SOURCES callers.cc config_effects.cc decide_access.cc decide_alter_configs.cc decide_alter_partition.cc decide_broker.cc
          decide_create_partitions.cc decide_create_topics.cc decide_delete_topics.cc decide_describe.cc
          decide_drain.cc decide_elect_leaders.cc decide_fence.cc decide_health.cc
          decide_reassign.cc decide_rebalance.cc decide_update_features.cc directory_report.cc levels.cc movement.cc partition_change.cc
          relocation.cc replica_report.cc replica_sizes.cc topic_rules.cc
  DEPS base wire meta place proto)
moldau_test(cluster_test
  SOURCES decide_alter_partition_test.cc decide_configs_test.cc decide_describe_test.cc decide_fence_test.cc decide_directories_test.cc
          decide_health_test.cc decide_movement_test.cc decide_replicas_test.cc decide_topics_test.cc levels_test.cc replica_sizes_test.cc random_cluster.cc
          random_cluster_directories.cc random_cluster_test.cc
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
