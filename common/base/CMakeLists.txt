moldau_library(base SOURCES base64.cc calendar.cc check.cc crc32c.cc suggest.cc timer_wheel.cc uuid.cc
  encoding/percent.cc encoding/utf8.cc)
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|amd64|AMD64|aarch64|arm64")
  find_library(isal_library isal REQUIRED)
  target_link_libraries(base PRIVATE ${isal_library})
endif()
# The version is a library of its own, so that a new commit compiles one small file and relinks the programs.
set(version_source ${CMAKE_BINARY_DIR}/gen/version.cc)
add_custom_target(version_source BYPRODUCTS ${version_source} COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR}
  -DVERSION=${PROJECT_VERSION} -DOUTPUT=${version_source} -P ${CMAKE_SOURCE_DIR}/cmake/version.cmake
  COMMENT "Checking the commit")
add_library(base_version STATIC ${version_source})
add_dependencies(base_version version_source)
moldau_test(base_test PARSES
  SOURCES backoff_test.cc base64_test.cc crc32c_test.cc histogram_test.cc node_identity_test.cc text_test.cc
    return_if_error_test.cc suggest_test.cc timer_wheel_test.cc uuid_test.cc varint_test.cc
    encoding/percent_test.cc encoding/utf8_test.cc
  DEPS base)
