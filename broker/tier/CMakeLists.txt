# Tiered storage: its formats and rules, and the nodes that use the bucket.
moldau_library(broker_tier_core
  SOURCES core/keys.cc core/manifest.cc core/manifest_edits.cc core/segment_objects.cc core/backup.cc core/owners.cc
  DEPS base record config meta)

moldau_library(broker_tier
  SOURCES
    tiering.cc
    # copy
    copy/copier.cc copy/garbage.cc copy/log_review.cc copy/manifest_table.cc copy/partition_copier.cc
    copy/partition_copier_steps.cc copy/partition_objects.cc

    # cleanup

  DEPS broker_tier_core broker_backup broker_hosting broker_tier_read)

moldau_test(broker_tier_copy_test SOURCES core/manifest_test.cc copy/partition_copier_test.cc
  DEPS broker_tier sim_world sim_disk)
