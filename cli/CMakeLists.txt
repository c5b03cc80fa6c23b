find_package(CLI11 REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)

add_subdirectory(text)
add_subdirectory(client)
add_subdirectory(dump)
add_subdirectory(import)
add_subdirectory(connect)
add_subdirectory(ask)
add_subdirectory(verify)

moldau_sources(bucket_sources bucket_tests command/bucket)
moldau_library(cli
  SOURCES app.cc command/admin_options.cc command/arguments.cc
    command/completion.cc command/context.cc command/help.cc command/log.cc
    command/output.cc command/progress.cc command/version.cc command/cluster/balance.cc
    command/cluster/broker.cc command/cluster/broker_drain.cc command/cluster/cluster.cc
    command/cluster/cluster_facts.cc command/cluster/cluster_health.cc command/cluster/cluster_upgrade.cc
    command/cluster/config.cc command/cluster/config_change.cc command/cluster/config_import.cc
    command/cluster/copying.cc command/cluster/quit_key.cc command/cluster/quorum.cc command/cluster/top.cc
    command/cluster/top_rates.cc command/dev/container.cc command/dev/dev.cc command/dev/dev_control.cc
    command/dev/connector.cc command/dev/dev_logs.cc command/groups/group.cc command/groups/group_delete_offsets.cc
    command/groups/group_describe.cc command/groups/group_redrive.cc command/groups/group_seek.cc
    command/groups/group_text.cc command/groups/txn.cc command/links/link.cc
    command/links/link_calls.cc command/links/link_change_text.cc command/links/link_command.cc
    command/links/link_layout.cc command/links/link_mirrors.cc
    command/links/link_settings.cc command/links/link_status.cc command/links/link_text.cc
    command/links/link_waits.cc command/records/consume.cc command/records/consume_plan.cc
    command/records/consume_queue.cc command/records/consume_topics.cc command/records/open_transaction.cc
    command/records/pipe_reader.cc command/records/queue_end.cc command/records/record_output.cc
    command/records/line_input.cc command/records/printer.cc command/records/produce.cc
    command/records/produce_input.cc command/records/topic_copy.cc command/records/topic_selection.cc
    command/records/record_encoder.cc command/records/registry_link.cc command/records/schema.cc
    command/security/acl.cc command/security/acl_checks.cc command/security/acl_options.cc
    command/security/acl_settings.cc
    command/security/acl_output.cc command/security/cert.cc command/security/profile.cc command/security/quota.cc
    command/security/quota_setting.cc command/security/user.cc command/topics/partition.cc
    command/topics/partition_move.cc command/topics/topic.cc command/topics/topic_delete_records.cc
    command/topics/topic_describe.cc command/topics/topic_list.cc command/topics/topic_lookup.cc
    command/topics/topic_restore.cc
    command/topics/topic_replication.cc command/cluster/cluster_verify.cc command/cluster/loss.cc ${bucket_sources}
  DEPS cli_text cli_client cli_dev cli_dev_node cli_dump cli_import cli_verify meta CLI11::CLI11 fmt::fmt
    nlohmann_json::nlohmann_json client_share broker_tier_audit host_s3)

moldau_program(moldau SOURCES main.cc DEPS cli host_allocator FIRST ${moldau_data_path})

moldau_test(cli_test
  SOURCES command/arguments_test.cc command/completion_test.cc command/output_test.cc command/progress_test.cc
    command/cluster/copying_test.cc command/cluster/top_rates_test.cc command/records/line_input_test.cc
    command/records/pipe_reader_test.cc command/records/queue_end_test.cc command/records/record_output_test.cc
    command/groups/group_text_test.cc
    command/links/link_settings_test.cc command/links/link_text_test.cc command/links/link_waits_test.cc
    command/security/acl_checks_test.cc command/security/acl_options_test.cc command/security/profile_test.cc
    command/security/quota_setting_test.cc command/topics/topic_lookup_test.cc ${bucket_tests}
  DEPS cli)
