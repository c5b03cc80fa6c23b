moldau_library(broker_txn
  SOURCES answer.cc end.cc init.cc partition_checks.cc record_codec.cc timers.cc transaction.cc txn_coordinator.cc
  DEPS base wire)
moldau_test(broker_txn_test
  SOURCES end_test.cc init_test.cc last_aborts_test.cc partition_checks_test.cc
    record_codec_test.cc replay_test.cc timers_test.cc
  DEPS broker_txn)
find_package(rapidcheck REQUIRED)
target_link_libraries(broker_txn_test PRIVATE rapidcheck)
