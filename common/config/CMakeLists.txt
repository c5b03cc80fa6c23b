find_package(yaml-cpp REQUIRED)
moldau_library(config
  SOURCES broker_cluster_defs.cc broker_config.cc broker_defs.cc broker_group_defs.cc broker_inert_defs.cc broker_inert_group_defs.cc
    broker_log_defs.cc broker_txn_defs.cc cleaner_config.cc consumer_group_config.cc def.cc describe.cc group_defs.cc inherit.cc broker_listener_defs.cc listeners.cc security_config.cc broker_security_defs.cc suggest.cc throttle_rates.cc throttled_replicas.cc topic_config.cc topic_defs.cc
    from_kafka.cc properties.cc text_file.cc units.cc variables.cc yaml_config.cc
  DEPS auth base record)
target_link_libraries(config PRIVATE yaml-cpp)
moldau_test(config_test
  SOURCES broker_config_test.cc cleaner_config_test.cc consumer_group_config_test.cc def_test.cc describe_test.cc throttled_replicas_test.cc topic_config_test.cc
    forms_test.cc reference_test.cc yaml_config_test.cc
  DEPS config)
