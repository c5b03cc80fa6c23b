# Controllers and brokers, each on a simulated machine of its own, with Kafka clients.
moldau_library(sim_cluster
  SOURCES access_workload.cc balance_workload.cc broker_machine.cc changing_minimum_workload.cc cluster.cc cluster_workload.cc controller_machine.cc coordinators_workload.cc fresh_readers.cc frozen_controller_workload.cc hasty_producer.cc insistent_admin.cc keepers.cc leader_client.cc load.cc lookups_workload.cc lost_leader_workload.cc mischief.cc
    move_watch.cc operator_client.cc rot_workload.cc sick_controllers_workload.cc silent_leader_workload.cc tail_reader.cc throttle_workload.cc txn_keeper.cc upgrade_workload.cc writer.cc
  DEPS sim_node control)
moldau_test(sim_cluster_test SOURCES cluster_test.cc DEPS sim_cluster)
moldau_test(sim_dead_directory_test SOURCES dead_directory_test.cc DEPS sim_cluster)

# The same with seeded defects.
moldau_mutants(sim_cluster_mutants SOURCES cluster_mutants.cc
  MUTABLE broker_api broker_access broker_coordination broker_replication broker_hosting broker_partition broker_log broker_replica
    broker_membership broker_group broker_txn control meta cluster controller_node place raft
  DEPS sim_cluster)
