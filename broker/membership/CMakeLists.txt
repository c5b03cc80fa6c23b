# The broker's place in the cluster: registration, the metadata it follows, whom it lost.
moldau_library(broker_membership
  SOURCES client_sessions.cc controller_client.cc loss_reports.cc metadata_follower.cc recall.cc recent_losses.cc
    registrar.cc
  DEPS base wire config io meta proto)
moldau_test(broker_membership_test
  SOURCES loss_reports_test.cc metadata_follower_test.cc recall_test.cc recent_losses_test.cc registrar_test.cc
  DEPS broker_membership sim_world)
