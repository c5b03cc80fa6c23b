moldau_library(controller
  SOURCES controller.cc link_services.cc quorum_services.cc services.cc
  DEPS controller_node cluster raft meta proto io base)
moldau_test(controller_test
  SOURCES controller_test.cc liveness_test.cc quorum_test.cc
  DEPS controller control sim_world sim_disk)
