cmake_minimum_required(VERSION 3.25)
project(moldau VERSION 0.4.0 LANGUAGES C CXX)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(moldau)

enable_testing()

# In order of layers: a target may link only what stands above it (tests/lint/layers.txt).
set(moldau_folders
  common/base common/wire common/record common/auth common/config proto common/meta common/io common/s3 common/host
  common/control common/client common/text common/admin
  controller/raft controller/cluster controller/place controller/node controller controller/shell
  broker/producer broker/replica broker/group broker/txn broker/share_state broker/fetch broker/log broker/membership
  broker/access broker/telemetry broker/node broker/partition broker/hosting broker/replication broker/coordination broker/dead_letter broker/link broker/tier/backup
  broker/share broker/tier broker/tier/read broker/api broker
  broker/shell cli/dev cli
  gateway/json gateway/schema gateway/registry gateway/http gateway/access gateway/api gateway/subjects gateway/records
  gateway/queue gateway/proxy gateway/admin gateway/console gateway gateway/shell
  operator/types operator/plan operator/node operator/shell operator/copy_plugin packaging/services
  tests/support tests/sim/disk tests/sim tests/sim/groups tests/sim/node tests/sim/cluster tests/fuzz
  tests/fuzz/gateway tests/bench tests/tiered)
if(MOLDAU_BATCHES)
  find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)
  file(GLOB_RECURSE sources broker/*.cc cli/*.cc common/*.cc controller/*.cc gateway/*.cc operator/*.cc tests/*.cc)
  execute_process(COMMAND ${Python3_EXECUTABLE} -B cmake/batches.py ${sources} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
    OUTPUT_FILE ${CMAKE_BINARY_DIR}/batches.cmake COMMAND_ERROR_IS_FATAL ANY)
  include(${CMAKE_BINARY_DIR}/batches.cmake)
  # A new name in one of them may need other batches.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS cmake/batches.py ${sources})
endif()
foreach(folder IN LISTS moldau_folders)
  if(EXISTS ${CMAKE_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
moldau_small(s3 admin cli_import gateway_admin operator_types operator_plan operator_node operator_shell operator_plan_test
  operator_node_test)

# The checks record which files passed. As a target, they use the time in which `./dev test` waits for other kinds, and
# the kind `analysis` then repeats only what failed.
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)
add_custom_target(analysis COMMAND ${Python3_EXECUTABLE} -B tests/lint/run.py --compiling || true
  WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} COMMENT "Running clang-tidy on the files that have not passed it yet")
add_dependencies(analysis proto wire_generated)
