# The ownership of the prefix, the backup and the restore.
moldau_sources(sources tests .)
moldau_library(broker_backup SOURCES ${sources} DEPS broker_tier_core broker_link client admin text)
moldau_test(broker_backup_test SOURCES ${tests} DEPS broker_backup sim_disk sim_world)
