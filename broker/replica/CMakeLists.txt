moldau_library(broker_replica SOURCES divergence.cc leadership.cc rate_quota.cc recopy.cc replica_state.cc truncation.cc
  DEPS base record wire)
moldau_test(broker_replica_test SOURCES divergence_test.cc gap_rules_test.cc handover_test.cc leadership_test.cc awaited_uploads_test.cc
    rate_quota_test.cc reader_among_test.cc recopy_test.cc replica_state_test.cc truncation_test.cc
  DEPS broker_replica)
find_package(rapidcheck REQUIRED)
target_link_libraries(broker_replica_test PRIVATE rapidcheck)
