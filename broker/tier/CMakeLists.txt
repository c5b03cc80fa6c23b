# Tiered storage: its formats and rules, and the nodes that use the bucket.
moldau_library(broker_tier_core
  SOURCES core/keys.cc core/manifest.cc core/manifest_edits.cc core/segment_objects.cc core/backup.cc core/owners.cc
    core/orphans.cc
  DEPS base record config meta)


moldau_library(broker_tier
  SOURCES
    tiering.cc
    # copy
    copy/copier.cc copy/garbage.cc copy/log_review.cc copy/manifest_table.cc copy/partition_copier.cc
    copy/partition_copier_steps.cc copy/partition_objects.cc

  DEPS broker_tier_core broker_backup broker_hosting broker_tier_read broker_tier_cleanup)

moldau_test(broker_tier_test
  SOURCES cleanup/cleanup_test.cc copy/partition_copier_test.cc core/backup_test.cc core/manifest_test.cc
    copy/partition_objects_test.cc core/owners_test.cc
  DEPS broker_tier sim_world sim_disk broker_tier_core broker_tier_cleanup)

moldau_library(broker_tier_cleanup
  SOURCES cleanup/cleanup.cc cleanup/orphan_sweep.cc cleanup/sweep_context.cc cleanup/topic_sweep.cc
  DEPS broker_tier_core io)
