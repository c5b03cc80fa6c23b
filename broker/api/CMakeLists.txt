# A handler is built because it is there.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
moldau_library(broker_api SOURCES ${sources} DEPS broker_telemetry broker_access broker_coordination broker_link broker_schema broker_share broker_tier control)
pkg_check_modules(re2 REQUIRED IMPORTED_TARGET GLOBAL re2)
target_link_libraries(broker_api PRIVATE PkgConfig::re2)
moldau_test(broker_api_test
  SOURCES groups/copied_offsets_test.cc handler_test.cc in_flight_test.cc repeats_test.cc
    records/lost_starts_test.cc
    security/authentication_test.cc security/authenticator_test.cc security/full_audit_log_test.cc
    table_test.cc
  DEPS broker_api sim_world sim_disk)
