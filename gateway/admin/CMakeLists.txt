moldau_library(gateway_admin
  SOURCES actions.cc charts/chart_routes.cc charts/lags.cc charts/sampler.cc charts/series.cc charts/throughput.cc
    admin_api.cc bodies.cc cluster_routes.cc config_routes.cc controller_queries.cc group_changes.cc
    group_routes.cc link_routes.cc listing.cc protection.cc queue_routes.cc reassignment_routes.cc routes.cc
    security_routes.cc topic_changes.cc topic_routes.cc connect/connect_routes.cc connect/status_table.cc connect/status_topics.cc
    connect/worker_groups.cc connect/connector_changes.cc connect/connector_control.cc action_routes.cc endpoints.cc
    charts/uncommitted.cc charts/zone_route.cc quota_routes.cc
    transaction_routes.cc
  DEPS admin config gateway_api gateway_records)
moldau_test(gateway_admin_test
  SOURCES charts/lags_test.cc charts/sampler_test.cc charts/series_test.cc charts/throughput_test.cc
    admin_api_test.cc bodies_test.cc config_routes_test.cc controller_queries_test.cc listing_test.cc
    protection_test.cc connect/connect_routes_test.cc connect/status_table_test.cc connect/worker_groups_test.cc
    connect/connector_control_test.cc charts/uncommitted_test.cc
  DEPS gateway_admin sim_world)
