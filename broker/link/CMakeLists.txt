# Cluster links: the rules, and the nodes that fetch from a source, forward to it and follow it.
moldau_library(broker_link
  SOURCES
    link_clients.cc
    # fetch

    # forward
    core/direct_writes.cc core/forward_answer.cc core/forward_queue.cc core/mirror_write.cc
    forward/forwarder.cc forward/forwarder_source.cc

    # sync

    # check
    check/link_checks.cc

  DEPS broker_replication client admin)
