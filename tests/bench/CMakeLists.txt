# The load generator of `./dev bench`: bin/bench_load. Left out where librdkafka is missing.
find_package(CLI11 QUIET)
find_package(nlohmann_json QUIET)
pkg_check_modules(rdkafka IMPORTED_TARGET rdkafka)
if(NOT rdkafka_FOUND OR NOT CLI11_FOUND OR NOT nlohmann_json_FOUND)
  message(STATUS "bench_load is left out: librdkafka, CLI11 or nlohmann-json is missing")
  return()
endif()

add_executable(bench_load load.cc client.cc consume.cc crowd.cc measure.cc open_loop.cc payload.cc produce.cc
                          transact.cc)
target_link_libraries(bench_load PRIVATE PkgConfig::rdkafka OpenSSL::SSL CLI11::CLI11
                                         nlohmann_json::nlohmann_json Threads::Threads)

add_executable(bench_manifest manifest.cc)
target_link_libraries(bench_manifest PRIVATE broker_tier_core)

add_executable(bench_floor floor.cc floor_stream.cc)
target_link_libraries(bench_floor PRIVATE record wire OpenSSL::SSL Threads::Threads)

add_executable(bench_volume volume.cc)
target_link_libraries(bench_volume PRIVATE base)
