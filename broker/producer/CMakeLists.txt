moldau_library(broker_producer SOURCES aborted.cc producer_states.cc retried_batch.cc snapshot.cc
  DEPS base wire record)
moldau_test(broker_producer_test PARSES
  SOURCES aborted_test.cc producer_model_test.cc producer_states_test.cc retried_batch_test.cc snapshot_test.cc
    log_position_test.cc refused_batches_test.cc txn_guards_test.cc
  DEPS broker_producer)
