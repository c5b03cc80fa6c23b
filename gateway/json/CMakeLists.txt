find_package(nlohmann_json REQUIRED)
moldau_library(gateway_json SOURCES json.cc DEPS nlohmann_json::nlohmann_json)
moldau_test(gateway_json_test SOURCES json_test.cc DEPS gateway_json)
