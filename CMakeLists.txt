cmake_minimum_required(VERSION 3.25...4.4)
project(moldau VERSION 0.4.0 LANGUAGES C CXX)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(moldau)

enable_testing()

# In order of layers: a target may link only what stands above it (tests/lint/layers.txt).
set(moldau_folders
  common/base common/wire common/record common/auth common/config proto common/meta common/io common/s3 common/host
  common/control common/client common/text common/admin common/cli
  controller/raft controller/cluster controller/place controller/node controller controller/shell
  broker/producer broker/replica broker/group broker/txn broker/share_state broker/fetch broker/log broker/membership
  broker/access broker/telemetry broker/schema broker/node broker/partition broker/hosting broker/replication broker/coordination broker/dead_letter broker/link broker/tier/backup
  broker/share broker/tier broker/tier/read broker/tier/audit broker/api broker
  broker/shell cli/dev cli
  gateway/json gateway/schema gateway/registry gateway/http gateway/access gateway/api gateway/subjects gateway/records
  gateway/queue gateway/proxy gateway/admin gateway/console gateway gateway/shell
  operator/types operator/worker operator/plan operator/node operator/shell operator/copy_plugin packaging/services
  tests/support tests/sim/disk tests/sim tests/sim/groups tests/sim/node tests/sim/cluster tests/fuzz
  tests/fuzz/gateway tests/bench tests/tiered)
foreach(folder IN LISTS moldau_folders)
  if(EXISTS ${CMAKE_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
if(MOLDAU_BATCHES)
  moldau_plan_batches()
endif()
