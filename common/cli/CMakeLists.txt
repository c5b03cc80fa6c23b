find_package(fmt REQUIRED)
moldau_library(cli_common SOURCES properties.cc table.cc DEPS base config fmt::fmt)
moldau_test(cli_common_test SOURCES properties_test.cc table_test.cc DEPS cli_common)
