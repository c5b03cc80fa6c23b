moldau_library(gateway_proxy
  SOURCES consumer_request.cc format.cc json_splitter.cc links.cc members.cc produce_request.cc
  DEPS admin gateway_api gateway_records text)
target_link_libraries(gateway_proxy PRIVATE PkgConfig::re2)
moldau_test(gateway_proxy_test SOURCES requests_test.cc DEPS gateway_proxy sim_world)
