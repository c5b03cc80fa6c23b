moldau_library(broker_log
  SOURCES log.cc log_append.cc log_gaps.cc log_producers.cc log_read.cc log_removal.cc log_tiers.cc
    log_truncate.cc offset_lookup.cc compaction/compaction_state.cc
    compaction/cleaner.cc compaction/cleaning.cc compaction/compact_filter.cc compaction/compact_plan.cc
    compaction/compact_swap.cc compaction/key_map.cc compaction/log_compact.cc directories/left_partitions.cc
    directories/log_directories.cc directories/log_directory.cc directories/log_directory_move.cc
    directories/log_directory_remove.cc directories/log_directory_space.cc directories/log_directory_sync.cc
    directories/log_health.cc directories/offset_checkpoint.cc directories/partition_metadata.cc
    directories/partition_name.cc durability/failed_sync.cc durability/flush_batch.cc durability/flusher.cc
    durability/flusher_journal.cc durability/flusher_maintenance.cc durability/journal.cc
    durability/journal_format.cc durability/journal_halves.cc
    durability/journal_replay.cc durability/log_flush.cc durability/sync_scope.cc durability/upkeep.cc
    recovery/recovery.cc recovery/recovery_indexes.cc recovery/recovery_debt.cc recovery/recovery_extent.cc
    recovery/recovery_scan.cc recovery/scrubber.cc retention/remote_time.cc
    retention/retention.cc retention/retention_rules.cc segments/batch_scanner.cc
    segments/copy_file.cc segments/epoch_cache.cc segments/file_cache.cc segments/index_search.cc
    segments/local_start.cc segments/old_segments.cc segments/recent_batches.cc segments/segment.cc
    segments/segment_export.cc segments/index_summary.cc
  DEPS base io record broker_producer)
moldau_test(broker_log_test PARSES
  SOURCES aborted_test.cc kafka_files_test.cc log_gaps_test.cc log_test.cc log_tiers_test.cc lookup_test.cc
    producers_test.cc compaction/cleaner_test.cc compaction/compaction_state_test.cc
    compaction/compact_filter_test.cc compaction/compact_plan_test.cc compaction/key_map_test.cc
    directories/checkpoint_test.cc directories/log_directories_test.cc directories/log_directory_space_test.cc
    directories/log_directory_test.cc durability/flusher_test.cc
    durability/flusher_journal_test.cc durability/journal_test.cc
    durability/sync_scope_test.cc recovery/flipped_bit_test.cc recovery/known_damage_test.cc recovery/recovery_indexes_test.cc
    recovery/recovery_extent_test.cc recovery/scrubber_test.cc retention/retention_rules_test.cc
    retention/retention_test.cc segments/batch_scanner_test.cc segments/copy_file_test.cc segments/index_test.cc
    segments/old_segments_test.cc
  DEPS broker_log sim_disk sim_world)
find_package(rapidcheck REQUIRED)
target_link_libraries(broker_log_test PRIVATE rapidcheck)
