# The ownership of the prefix, the backup and the restore.
moldau_library(broker_backup
  SOURCES backup_writer.cc backups.cc bucket_calls.cc prefix_claim.cc prefix_keeper.cc restorer.cc tables.cc
  DEPS broker_tier_core broker_link client admin text)
moldau_test(broker_backup_test SOURCES prefix_claim_test.cc DEPS broker_backup sim_disk sim_world)
