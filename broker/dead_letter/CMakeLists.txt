moldau_library(broker_dead_letter SOURCES dead_letter_batch.cc dead_letter_principal.cc dead_letter_writer.cc
  unchecked_groups.cc
  DEPS broker_access broker_link broker_replication broker_tier_read)
moldau_test(broker_dead_letter_test SOURCES dead_letter_batch_test.cc dead_letter_principal_test.cc
  DEPS broker_dead_letter sim_disk sim_world)
