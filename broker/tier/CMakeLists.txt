# Tiered storage: its formats and rules, and the nodes that use the bucket.
moldau_library(broker_tier_core
  SOURCES core/keys.cc core/manifest.cc core/manifest_edits.cc core/segment_objects.cc core/backup.cc core/owners.cc
    core/orphans.cc
  DEPS base record config meta)

moldau_test(broker_backup_test SOURCES core/backup_test.cc core/owners_test.cc DEPS broker_tier_core)

moldau_library(broker_tier
  SOURCES
    tiering.cc
    # copy
    copy/copier.cc copy/garbage.cc copy/log_review.cc copy/manifest_table.cc copy/partition_copier.cc
    copy/partition_copier_steps.cc copy/partition_objects.cc

  DEPS broker_tier_core broker_backup broker_hosting broker_tier_read broker_tier_cleanup)

moldau_test(broker_tier_copy_test SOURCES core/manifest_test.cc copy/partition_copier_test.cc
  DEPS broker_tier sim_world sim_disk)

moldau_library(broker_tier_cleanup
  SOURCES cleanup/cleanup.cc cleanup/orphan_sweep.cc cleanup/sweep_context.cc cleanup/topic_sweep.cc
  DEPS broker_tier_core io)
moldau_test(broker_tier_cleanup_test SOURCES cleanup/cleanup_test.cc DEPS broker_tier_cleanup sim_world)
