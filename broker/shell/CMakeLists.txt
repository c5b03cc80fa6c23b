moldau_library(broker_shell
  SOURCES access_metrics.cc admin_pages.cc backup_metrics.cc broker_metrics.cc bucket_access.cc security/fetched_keys.cc
    group_metrics.cc held_partitions.cc link_metrics.cc
    high_watermarks.cc kafka_names.cc security/key_set_download.cc security/keyring.cc lag_series.cc listening.cc real_broker.cc
    registry_threads.cc remote_read_metrics.cc share_backlogs.cc share_partition_metrics.cc security/source_credentials.cc
    telemetry_metrics.cc tier_metrics.cc topic_traffic.cc zone_metrics.cc
  DEPS broker host host_s3 config)

# Apart, as it needs gRPC: `moldau dev` with one process links none.
moldau_library(broker_process SOURCES broker_process.cc DEPS broker_shell control host_grpc)

moldau_program(moldau-broker SOURCES main.cc DEPS broker_process host_node_main host_allocator FIRST ${moldau_data_path})

moldau_test(broker_shell_test
  SOURCES awaited_test.cc security/key_set_download_test.cc lag_series_test.cc security/source_credentials_test.cc
    published_test.cc topic_traffic_test.cc
  DEPS broker_shell control)
