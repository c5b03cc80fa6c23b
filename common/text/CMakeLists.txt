find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
moldau_library(text SOURCES json_error.cc json_slices.cc offset_spec.cc quantity.cc record_json.cc when.cc
  DEPS base config fmt::fmt nlohmann_json::nlohmann_json)
moldau_test(text_test SOURCES json_slices_test.cc offset_spec_test.cc quantity_test.cc when_test.cc DEPS text)
