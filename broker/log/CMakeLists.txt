moldau_library(broker_log
  SOURCES batch_scanner.cc cleaner.cc cleaning.cc compact_filter.cc compact_plan.cc compact_swap.cc copy_file.cc epoch_cache.cc file_cache.cc flush_batch.cc flusher.cc index_search.cc
    key_map.cc left_partitions.cc log.cc log_append.cc log_compact.cc log_directories.cc log_directory.cc log_directory_move.cc log_directory_remove.cc log_flush.cc log_health.cc log_producers.cc log_read.cc
    log_retention.cc log_truncate.cc offset_checkpoint.cc offset_lookup.cc old_segments.cc partition_metadata.cc
    partition_name.cc recent_batches.cc recovery.cc recovery_debt.cc recovery_scan.cc scrubber.cc segment.cc upkeep.cc
    failed_sync.cc flusher_chores.cc journal.cc journal_format.cc journal_replay.cc
  DEPS base io record broker_producer)
moldau_test(broker_log_test PARSES
  SOURCES aborted_test.cc batch_scanner_test.cc checkpoint_test.cc flusher_test.cc index_test.cc kafka_files_test.cc log_directories_test.cc log_directory_test.cc log_test.cc lookup_test.cc old_segments_test.cc producers_test.cc
    journal_test.cc retention_test.cc
    cleaner_test.cc compact_filter_test.cc compact_plan_test.cc key_map_test.cc scrubber_test.cc
  DEPS broker_log sim_disk sim_world)
find_package(rapidcheck REQUIRED)
target_link_libraries(broker_log_test PRIVATE rapidcheck)
