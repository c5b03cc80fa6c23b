moldau_library(broker_share_state
  SOURCES call_queue.cc coordinator_key.cc record_codec.cc share_coordinator.cc state_batches.cc
  DEPS base wire)
moldau_test(broker_share_state_test
  SOURCES call_queue_test.cc coordinator_key_test.cc share_coordinator_test.cc state_batches_test.cc
  DEPS broker_share_state)
