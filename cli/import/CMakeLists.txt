find_package(yaml-cpp REQUIRED)
moldau_library(cli_import SOURCES compose.cc import.cc strimzi.cc DEPS config yaml-cpp)
