# The connection is a library of its own, because brokers need nothing else.
moldau_library(client_connection SOURCES connection.cc connection_setup.cc error.cc sasl_client.cc
  DEPS auth base io wire)
moldau_library(client
  SOURCES address.cc batch_walk.cc client.cc exchange.cc fetcher.cc fetcher_requests.cc group_member.cc
    group_offsets.cc metadata.cc offsets.cc partitioner.cc producer/buffered_producer.cc producer/partition_queue.cc
    producer/producer.cc producer/producer_background.cc range_assignor.cc read_replicas.cc record_calls.cc retry.cc
  DEPS client_connection record)
moldau_library(client_share
  SOURCES share/acquired_records.cc share/queue_calls.cc share/share_consumer.cc share/share_member.cc
    share/share_session.cc
  DEPS client)
moldau_test(client_test
  SOURCES address_test.cc batch_walk_test.cc client_test.cc connection_test.cc fetcher_test.cc group_member_test.cc
    partitioner_test.cc producer/buffered_producer_test.cc range_assignor_test.cc share/acquired_records_test.cc
    read_replicas_test.cc record_calls_test.cc share/share_consumer_test.cc
  DEPS client sim_world client_share)
