# Tiered storage: its formats and rules, and the nodes that use the bucket.
moldau_library(broker_tier_core
  SOURCES core/keys.cc core/manifest.cc core/backup.cc core/owners.cc
  DEPS base record config meta)

moldau_library(broker_tier
  SOURCES
    tiering.cc
    # copy
    copy/manifest_table.cc

    # read

    # cleanup

  DEPS broker_tier_core broker_backup broker_hosting)
