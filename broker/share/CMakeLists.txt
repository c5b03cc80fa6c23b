# Share partitions at their leader: the rules, and the node that connects them to the log and the share coordinator.
moldau_library(broker_share_core
  SOURCES core/acknowledgement.cc core/decoded_batch.cc core/joint_reading.cc core/range_list.cc core/selection.cc
    core/sessions.cc core/window.cc core/window_storage.cc
  DEPS broker_share_state config record wire)
moldau_library(broker_share
  SOURCES backlog_age.cc batch_cache.cc dead_letter_feed.cc log_source.cc operation.cc queue_gauges.cc
    share_partition.cc share_partitions.cc share_reactor.cc slice_reader.cc split_request.cc stored_window.cc
  DEPS broker_coordination broker_dead_letter broker_link broker_share_core)
moldau_test(broker_share_test
  SOURCES core/decoded_batch_test.cc core/joint_reading_test.cc core/selection_test.cc core/sessions_test.cc
    core/window_storage_test.cc core/window_test.cc queue_gauges_test.cc
  DEPS broker_share)
