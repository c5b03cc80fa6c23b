find_package(OpenSSL 3 REQUIRED GLOBAL)
find_package(nlohmann_json REQUIRED)
pkg_check_modules(re2 REQUIRED IMPORTED_TARGET GLOBAL re2)
moldau_library(auth
  SOURCES acl.cc cloud_login.cc crypto.cc jaas.cc jaas_file.cc name_rules.cc permissions.cc quota.cc sasl_server.cc scram.cc token.cc
  DEPS base)
target_link_libraries(auth PRIVATE OpenSSL::Crypto PkgConfig::re2 nlohmann_json::nlohmann_json)
moldau_test(auth_test PARSES
  SOURCES acl_test.cc cloud_login_test.cc crypto_test.cc jaas_file_test.cc login_test.cc permissions_test.cc quota_test.cc
    sasl_server_test.cc token_test.cc
  DEPS auth OpenSSL::Crypto)
