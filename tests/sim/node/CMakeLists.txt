# One node, controller and broker, on one simulated machine, with Kafka clients that speak the wire.
moldau_library(sim_node
  SOURCES broker_process.cc consumer.cc full_disk_script.cc history.cc kafka_client.cc left_copy_script.cc
    move_script.cc node_process.cc node_script.cc node_workload.cc one_fault.cc producer.cc producer_base.cc
    crowd_script.cc scripted_life.cc topics.cc txn_producer.cc txn_workload.cc
  DEPS sim_world sim_disk controller controller_rules broker)
moldau_test(sim_node_test
  SOURCES leftovers_test.cc made_topics_test.cc node_test.cc pipelined_txn_test.cc recalled_session_test.cc
    repeated_marker_test.cc session_test.cc txn_test.cc
  DEPS sim_node host_allocator
  FIRST sim_world sim_disk ${moldau_data_path} sim_node)

# The same with seeded defects.
moldau_mutants(sim_node_mutants SOURCES node_mutants.cc MUTABLE broker_hosting broker_partition broker_log DEPS sim_node)
moldau_mutants(sim_txn_mutants SOURCES txn_mutants.cc
  MUTABLE broker_coordination broker_partition broker_group broker_txn DEPS sim_node)
