# Tiered storage: its formats and rules, and the nodes that use the bucket.
moldau_sources(sources core_tests core)
moldau_library(broker_tier_core SOURCES ${sources} DEPS base record config meta broker_producer)

moldau_sources(sources cleanup_tests cleanup)
moldau_library(broker_tier_cleanup SOURCES ${sources} DEPS broker_tier_core broker_backup io)

moldau_sources(sources tests . copy undo)
moldau_library(broker_tier SOURCES ${sources}
  DEPS broker_tier_core broker_backup broker_hosting broker_tier_read broker_tier_cleanup)

moldau_test(broker_tier_test SOURCES ${core_tests} ${cleanup_tests} ${tests} DEPS broker_tier sim_world sim_disk)
