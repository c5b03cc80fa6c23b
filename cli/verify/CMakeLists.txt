moldau_library(cli_verify SOURCES partition_check.cc replica_comparison.cc running_transaction.cc suspect_keys.cc verdict.cc
  DEPS broker_link cli_client fmt::fmt)
moldau_test(cli_verify_test SOURCES replica_comparison_test.cc verdict_test.cc DEPS cli_verify)
