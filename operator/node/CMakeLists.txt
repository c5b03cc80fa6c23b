moldau_library(operator_node
  SOURCES act.cc caches.cc control.cc control_orders.cc informer.cc kube.cc lease.cc loop.cc observe.cc queue.cc store.cc
    control_users.cc reports.cc secrets.cc
  DEPS base wire meta io proto operator_types operator_plan)
moldau_test(operator_node_test
  SOURCES control_test.cc informer_test.cc killed_loop_test.cc lease_test.cc loop_test.cc queue_test.cc test_cluster.cc test_kube.cc
    test_world.cc
  DEPS operator_node sim_world)
