# Cluster links: the rules, and the nodes that fetch from a source, forward to it and follow it.
moldau_sources(sources tests . *)
moldau_library(broker_link SOURCES ${sources} DEPS broker_replication broker_tier_read client admin)
moldau_test(broker_link_test SOURCES ${tests} DEPS broker_link sim_world sim_disk)
