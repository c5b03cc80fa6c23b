find_package(OpenSSL 3 REQUIRED GLOBAL)
find_package(nlohmann_json REQUIRED)
pkg_check_modules(re2 REQUIRED IMPORTED_TARGET GLOBAL re2)
moldau_library(auth
  SOURCES acl.cc base64.cc crypto.cc jaas.cc name_rules.cc quota.cc rights.cc sasl_server.cc scram.cc token.cc
  DEPS base)
target_link_libraries(auth PRIVATE OpenSSL::Crypto PkgConfig::re2 nlohmann_json::nlohmann_json)
moldau_test(auth_test PARSES SOURCES login_test.cc quota_test.cc rights_test.cc DEPS auth)
