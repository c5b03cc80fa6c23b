moldau_library(control SOURCES quorum_client.cc quorum_description.cc DEPS base io proto wire)
moldau_test(control_test SOURCES quorum_client_test.cc DEPS control sim_world)
