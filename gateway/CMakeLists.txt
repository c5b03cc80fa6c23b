moldau_library(gateway SOURCES authentication.cc dispatcher.cc gateway.cc
  DEPS gateway_api gateway_admin gateway_console gateway_proxy gateway_queue gateway_records gateway_subjects
    base_version)
moldau_test(gateway_test SOURCES openapi_test.cc DEPS gateway sim_world)
