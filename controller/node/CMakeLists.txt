moldau_library(controller_node
  SOURCES arrivals.cc liveness.cc publisher.cc quorum_codec.cc quorum_founder.cc quorum_transport.cc raft_node.cc
    raft_store.cc state.cc wal_format.cc
  DEPS base io meta proto raft)
moldau_test(controller_node_test
  SOURCES arrivals_test.cc liveness_test.cc quorum_codec_test.cc raft_store_test.cc state_test.cc
  DEPS controller_node cluster sim_disk sim_world)
