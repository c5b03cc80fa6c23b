# Cluster links: the rules, and the nodes that fetch from a source, forward to it and follow it.
moldau_library(broker_link
  SOURCES
    link_clients.cc
    # fetch

    # forward

    # sync

    # check
    check/link_checks.cc

  DEPS broker_replication client admin)
