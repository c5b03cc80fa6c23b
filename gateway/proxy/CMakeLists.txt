moldau_library(gateway_proxy
  SOURCES codec.cc consumed_record.cc consumer_instance.cc consumer_membership.cc consumer_poll.cc consumer_request.cc
    consumers.cc format.cc json_splitter.cc links.cc members.cc produce_request.cc proxy_api.cc topic_metadata.cc
    v2_routes.cc v3_cluster_routes.cc v3_group_routes.cc v3_record_routes.cc v3_resource.cc
  DEPS admin gateway_api gateway_records text)
target_link_libraries(gateway_proxy PRIVATE PkgConfig::re2)
moldau_test(gateway_proxy_test SOURCES consumers_test.cc requests_test.cc DEPS gateway_proxy sim_world)
