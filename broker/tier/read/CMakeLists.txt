# Reads of remote offsets. It does not depend on the rest of tiered storage, so that share groups can use it.
moldau_library(broker_tier_read
  SOURCES batch_check.cc chunk_cache.cc chunk_file.cc chunk_table.cc downloads.cc index_cache.cc offset_search.cc
    remote_reader.cc remote_wait.cc segment_index.cc tiered_reader.cc
  DEPS broker_partition broker_tier_core)
moldau_test(broker_tier_read_test SOURCES batch_check_test.cc chunk_file_test.cc remote_reader_test.cc tiered_reader_test.cc
  DEPS broker_tier_read sim_disk sim_world)
