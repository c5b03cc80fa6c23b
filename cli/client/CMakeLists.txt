moldau_library(cli_client SOURCES
  address.cc admin.cc batch_walk.cc cluster.cc connection.cc connection_security.cc controller_link.cc fetcher.cc group_member.cc group_offsets.cc
  interrupt.cc offsets.cc partitioner.cc producer.cc range_assignor.cc trouble.cc
  DEPS base host_tls wire record proto cli_text fmt::fmt)
moldau_test(cli_client_test SOURCES
  address_test.cc batch_walk_test.cc partitioner_test.cc range_assignor_test.cc trouble_test.cc
  DEPS cli_client)
