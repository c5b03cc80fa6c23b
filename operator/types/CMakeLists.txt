find_package(nlohmann_json REQUIRED)
moldau_library(operator_types
  SOURCES check.cc cluster.cc cluster_schema.cc conditions.cc crd.cc gateway_schema.cc json.cc link.cc
    listener_schema.cc schema.cc secret_template.cc security_schema.cc spellings.cc status_schema.cc subject.cc
    tiered_storage.cc topic.cc topic_grant.cc topic_schema.cc user.cc user_schema.cc yaml.cc
    connect/connect.cc connect/plugins.cc
    connect/connector.cc
  DEPS auth base config nlohmann_json::nlohmann_json)
moldau_test(operator_types_test
  SOURCES cluster_test.cc crd_test.cc schema_test.cc spellings_test.cc topic_grant_test.cc topic_test.cc user_test.cc
    yaml_test.cc
    connect/connector_test.cc
    connect/connect_test.cc
    connect/plugins_test.cc
  DEPS operator_types)
