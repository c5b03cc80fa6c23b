find_package(yaml-cpp REQUIRED)
moldau_library(config
  SOURCES broker_config.cc cleaner_config.cc consumer_group_config.cc def.cc describe.cc http_tls.cc inherit.cc
    client_subscription.cc group_bounds.cc share_group_config.cc streams_group_config.cc tier_config.cc
    defs/broker_tier_defs.cc defs/broker_bucket_defs.cc defs/broker_schema_defs.cc defs/topic_schema_defs.cc
    defs/broker_share_defs.cc defs/broker_streams_defs.cc defs/broker_telemetry_defs.cc defs/client_metrics_defs.cc
    listeners.cc security_config.cc suggest.cc throttle_rates.cc throttled_replicas.cc topic_config.cc
    defs/broker_cluster_defs.cc defs/broker_defs.cc defs/broker_group_defs.cc defs/broker_harmless_defs.cc
    defs/broker_inert_defs.cc defs/broker_inert_group_defs.cc defs/broker_listener_defs.cc defs/broker_log_defs.cc
    defs/broker_security_defs.cc defs/broker_txn_defs.cc defs/group_defs.cc defs/topic_defs.cc load/foreign_keys.cc
    load/from_kafka.cc load/image_variables.cc load/properties.cc load/text_file.cc load/units.cc load/variables.cc
    load/yaml_config.cc load/client_properties.cc memory_defaults.cc defs/transport_defs.cc
  DEPS auth base record)
pkg_check_modules(re2 REQUIRED IMPORTED_TARGET GLOBAL re2)
target_link_libraries(config PRIVATE yaml-cpp PkgConfig::re2)
moldau_test(config_test
  SOURCES broker_config_test.cc cleaner_config_test.cc consumer_group_config_test.cc def_test.cc describe_test.cc
    reference_test.cc security_config_test.cc throttled_replicas_test.cc topic_config_test.cc load/foreign_keys_test.cc
    load/forms_test.cc load/image_variables_test.cc load/properties_test.cc load/text_file_test.cc
    load/yaml_config_test.cc client_subscription_test.cc share_group_config_test.cc streams_group_config_test.cc
    tier_config_test.cc memory_defaults_test.cc
  DEPS config)
