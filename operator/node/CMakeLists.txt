moldau_library(operator_node
  SOURCES act.cc caches.cc control.cc control_orders.cc control_usage.cc control_users.cc http_peer.cc informer.cc
    kinds.cc kube.cc kube_checks.cc lease.cc loop.cc loop_watches.cc observe.cc proposal.cc propose_schema.cc
    propose_topic.cc propose_user.cc queue.cc reports.cc secrets.cc store.cc sweep_users.cc
    connect/image_volumes.cc connect/loop_connects.cc connect/propose_connect.cc connect/reach_workers.cc
    connect/propose_connector.cc
    links/control_links.cc links/propose_link.cc
  DEPS base wire meta io proto operator_types operator_plan)
moldau_test(operator_node_test
  SOURCES control_test.cc guest_topics_test.cc informer_test.cc killed_loop_test.cc kube_checks_test.cc lease_test.cc
    loop_test.cc queue_test.cc reports_test.cc schemas_test.cc secrets_test.cc test_cluster.cc test_kube.cc
    test_world.cc users_test.cc restore_test.cc links/links_test.cc
    connect/image_volumes_test.cc
    connect/connectors_test.cc
    connect/connects_test.cc
  DEPS operator_node sim_world host_allocator
  FIRST operator_types operator_plan operator_node)
