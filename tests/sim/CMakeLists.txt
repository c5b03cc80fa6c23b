moldau_library(sim_world SOURCES sim_executor.cc sim_net.cc sim_object_store.cc sim_rpc.cc world.cc DEPS base io)

set(workloads workload/metadata.cc workload/raft.cc workload/raft_member.cc)
# Has a name that another of them takes from a library.
set_source_files_properties(workload/raft_member.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
add_executable(sim main.cc ${workloads})
target_link_libraries(sim PRIVATE
  sim_world sim_disk sim_groups sim_node sim_cluster sim_link sim_restore sim_registry sim_share sim_tier
  controller broker_membership)
# An eighth faster than with the C library's: a seed is many short lives of small objects.
target_link_libraries(sim PRIVATE host_allocator)
add_dependencies(simulators sim)
moldau_test(sim_test SOURCES sim_test.cc ${workloads}
  DEPS sim_world sim_disk controller broker_membership)
moldau_test(sim_object_store_test SOURCES sim_object_store_test.cc DEPS sim_world)
# Few seeds here; ./dev sim runs more.
add_test(NAME sim_seeds COMMAND sim --workload all --seeds 3 --twice)
set_tests_properties(sim_seeds PROPERTIES LABELS sim TIMEOUT 120)

# The same programs with the seeded defects.
moldau_mutants(sim_mutants SOURCES mutants.cc ${workloads} MUTABLE meta raft controller_node cluster broker_group
  DEPS sim_groups sim_world sim_disk controller broker_membership place wire proto)
