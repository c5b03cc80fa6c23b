find_package(nlohmann_json REQUIRED)
pkg_check_modules(pugixml REQUIRED IMPORTED_TARGET pugixml)

moldau_library(s3 SOURCES address.cc credentials.cc documents.cc failure.cc proxy.cc signature.cc times.cc
  DEPS auth io base)
target_link_libraries(s3 PRIVATE PkgConfig::pugixml nlohmann_json::nlohmann_json)
moldau_test(s3_test PARSES SOURCES credentials_test.cc documents_test.cc proxy_test.cc signature_test.cc DEPS s3)
