moldau_library(broker_share_state
  SOURCES coordinator_key.cc record_codec.cc share_coordinator.cc state_batches.cc
  DEPS base wire)
moldau_test(broker_share_state_test
  SOURCES coordinator_key_test.cc share_coordinator_test.cc state_batches_test.cc
  DEPS broker_share_state)
