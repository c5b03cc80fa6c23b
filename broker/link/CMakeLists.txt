# Cluster links: the rules, and the nodes that fetch from a source, forward to it and follow it.
moldau_library(broker_link
  SOURCES
    link_clients.cc links.cc promotion_lookup.cc
    # fetch
    core/mirror_progress.cc fetch/mirror_feed.cc fetch/mirror_loops.cc fetch/mirror_set.cc fetch/mirror_set_problems.cc
    fetch/mirror_set_source.cc fetch/mirror_set_starts.cc core/tombstone_check.cc fetch/mirror_set_tombstones.cc
    core/source_gap.cc fetch/mirror_set_gaps.cc

    # forward
    core/direct_writes.cc core/forward_answer.cc core/forward_queue.cc core/mirror_write.cc
    forward/forwarder.cc forward/forwarder_source.cc

    # sync
    core/followed_acls.cc core/followed_offsets.cc core/followed_topics.cc core/promotion_query.cc
    sync/cluster_reads.cc sync/dropped_offsets.cc sync/group_commits.cc sync/group_reads.cc
    sync/group_steps.cc sync/group_sync.cc
    sync/link_sync.cc sync/offset_limits.cc sync/promoted_offsets.cc sync/topic_sync.cc in_process_net.cc

    # check
    check/batch_verification.cc check/check_call.cc check/group_verification.cc check/link_checks.cc
    check/preview.cc check/verification.cc
    core/link_comparison.cc core/link_preview.cc core/log_comparison.cc core/verify_cursor.cc

  DEPS broker_replication client admin)

moldau_test(broker_link_test
  SOURCES
    # fetch
    core/mirror_progress_test.cc core/source_gap_test.cc core/tombstone_check_test.cc fetch/mirror_feed_test.cc

    # forward
    core/forward_queue_test.cc forward/forwarder_test.cc

    # sync
    core/followed_test.cc in_process_net_test.cc sync/dropped_offsets_test.cc sync/group_sync_test.cc
    core/promotion_query_test.cc sync/sync_passes_test.cc

    # check
    core/link_comparison_test.cc core/link_preview_test.cc core/log_comparison_test.cc core/verify_cursor_test.cc

  DEPS broker_link sim_world sim_disk)
