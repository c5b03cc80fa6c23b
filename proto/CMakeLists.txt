# Generated into the build tree, never committed. The lite runtime: no descriptors in memory.
find_program(protoc_program protoc REQUIRED)
pkg_check_modules(protobuf_lite REQUIRED IMPORTED_TARGET protobuf-lite)

set(proto_generated)
foreach(name IN ITEMS records controller quorum traffic link link_check otlp tier loss topic_restore)
  set(stem ${CMAKE_BINARY_DIR}/gen/proto/${name}.pb)
  add_custom_command(
    OUTPUT ${stem}.cc ${stem}.h
    COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_BINARY_DIR}/gen/proto
    COMMAND ${protoc_program} -I ${CMAKE_SOURCE_DIR} --cpp_out=${CMAKE_BINARY_DIR}/gen
            proto/${name}.proto
    DEPENDS ${CMAKE_SOURCE_DIR}/proto/records.proto ${CMAKE_SOURCE_DIR}/proto/controller.proto ${CMAKE_SOURCE_DIR}/proto/${name}.proto
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  list(APPEND proto_generated ${stem}.cc)
endforeach()

set(levels ${CMAKE_BINARY_DIR}/gen/proto/levels.pb.h)
add_custom_command(OUTPUT ${levels}
  COMMAND ${Python3_EXECUTABLE} -B levels.py records.proto ${levels}
  DEPENDS levels.py records.proto WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})

add_custom_target(proto_generated DEPENDS ${proto_generated} ${levels})
add_dependencies(generated proto_generated)

moldau_batch_source(messages messages ${proto_generated})
moldau_library(proto SOURCES ${messages} DEPS PkgConfig::protobuf_lite)
target_include_directories(proto SYSTEM PUBLIC ${CMAKE_BINARY_DIR}/gen)
target_compile_options(proto PRIVATE -w)
# What protoc wrote is not what the sanitizers are here for, and it takes them minutes.
if(CMAKE_CXX_FLAGS MATCHES "fsanitize=.*address")
  target_compile_options(proto PRIVATE -fno-sanitize=address,undefined,fuzzer-no-link)
endif()
