moldau_library(broker_telemetry
  SOURCES client_metrics.cc client_table.cc pushed_series.cc subscriptions.cc
  DEPS base config meta proto record wire)
moldau_test(broker_telemetry_test PARSES
  SOURCES client_metrics_test.cc client_table_test.cc pushed_series_test.cc
  DEPS broker_telemetry)
