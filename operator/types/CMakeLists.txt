find_package(nlohmann_json REQUIRED)
moldau_library(operator_types
  SOURCES check.cc cluster.cc cluster_schema.cc conditions.cc crd.cc json.cc schema.cc status_schema.cc topic.cc
    listener_schema.cc security_schema.cc topic_schema.cc user.cc user_schema.cc yaml.cc
  DEPS auth base config nlohmann_json::nlohmann_json)
moldau_test(operator_types_test
  SOURCES cluster_test.cc crd_test.cc schema_test.cc topic_test.cc yaml_test.cc
  DEPS operator_types)
