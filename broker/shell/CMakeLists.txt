moldau_library(broker_shell
  SOURCES access_metrics.cc admin_pages.cc broker_metrics.cc fetched_keys.cc keyring.cc group_metrics.cc held_partitions.cc kafka_names.cc
          listening.cc real_broker.cc topic_traffic.cc
  DEPS broker host config)
pkg_check_modules(cpp_httplib REQUIRED IMPORTED_TARGET cpp-httplib)
target_link_libraries(broker_shell PRIVATE PkgConfig::cpp_httplib)

# Apart, as it needs gRPC: `moldau dev` with one process links none.
moldau_library(broker_process SOURCES broker_process.cc DEPS broker_shell control host_grpc)

add_executable(moldau-broker main.cc)
target_link_libraries(moldau-broker PRIVATE broker_process host_node_main host_allocator)

moldau_test(broker_shell_test SOURCES topic_traffic_test.cc DEPS broker_shell control)
