moldau_library(sim_world SOURCES sim_executor.cc sim_net.cc sim_object_store.cc sim_rpc.cc world.cc DEPS base io)

moldau_library(sim_workloads SOURCES workload/metadata.cc workload/raft.cc workload/raft_member.cc
  DEPS sim_world sim_disk controller broker_membership)
moldau_program(sim SOURCES main.cc
  DEPS sim_workloads sim_groups sim_node sim_cluster sim_link sim_restore sim_registry sim_share sim_tier sim_product
  FIRST sim_world sim_disk ${moldau_data_path})
# An eighth faster than with the C library's: a seed is many short lives of small objects.
target_link_libraries(sim PRIVATE host_allocator)
add_dependencies(simulators sim)
moldau_test(sim_test SOURCES sim_object_store_test.cc sim_test.cc DEPS sim_workloads)
# Few seeds here; ./dev sim runs more.
add_test(NAME sim_seeds COMMAND sim --workload all --seeds 3 --twice)
set_tests_properties(sim_seeds PROPERTIES LABELS sim TIMEOUT 120)

# The same programs with the seeded defects.
moldau_mutants(sim_mutants SOURCES mutants.cc MUTABLE meta raft controller_node cluster broker_group
  DEPS sim_groups sim_workloads place wire proto)
