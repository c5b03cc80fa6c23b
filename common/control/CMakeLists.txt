moldau_library(control SOURCES member_state.cc quorum_client.cc quorum_description.cc DEPS base io proto wire)
moldau_test(control_test
  SOURCES member_state_test.cc quorum_client_test.cc quorum_description_test.cc
  DEPS control sim_world)
