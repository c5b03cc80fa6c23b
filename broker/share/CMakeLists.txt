# Share partitions at their leader: the rules, and the node that connects them to the log and the share coordinator.
moldau_library(broker_share_core
  SOURCES core/acknowledgement.cc core/range_list.cc core/selection.cc core/sessions.cc core/window.cc
  DEPS config wire)
moldau_test(broker_share_test SOURCES core/selection_test.cc core/sessions_test.cc core/window_test.cc
  DEPS broker_share_core)
