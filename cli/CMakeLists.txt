find_package(CLI11 REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)

add_subdirectory(text)
add_subdirectory(client)
add_subdirectory(dump)
add_subdirectory(import)
add_subdirectory(ask)

moldau_library(cli SOURCES
  app.cc command/acl.cc command/cert.cc command/profile.cc command/quota.cc command/user.cc
  command/admin_options.cc command/balance.cc command/broker.cc command/broker_drain.cc
  command/cluster.cc command/cluster_facts.cc command/cluster_health.cc command/cluster_upgrade.cc command/completion.cc command/config.cc command/config_change.cc
  command/consume.cc command/context.cc command/copying.cc command/dev.cc command/dev_control.cc command/group.cc command/group_describe.cc
  command/group_seek.cc command/txn.cc
  command/config_import.cc command/help.cc command/top.cc command/topic_copy.cc command/topic_list.cc
  command/line_input.cc command/log.cc command/partition.cc command/partition_move.cc
  command/printer.cc command/produce.cc command/progress.cc command/quorum.cc command/suggest.cc command/topic.cc
  command/topic_describe.cc command/version.cc
  DEPS cli_text cli_client cli_dev cli_dev_node cli_dump cli_import CLI11::CLI11 fmt::fmt nlohmann_json::nlohmann_json)
target_compile_definitions(cli PRIVATE MOLDAU_VERSION="${PROJECT_VERSION}")

add_executable(moldau main.cc)
target_link_libraries(moldau PRIVATE cli host_allocator)

moldau_test(cli_test SOURCES command/completion_test.cc command/copying_test.cc command/line_input_test.cc command/progress_test.cc
  command/suggest_test.cc DEPS cli)
