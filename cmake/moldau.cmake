# The few functions that every folder's CMakeLists.txt is written with.

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # No source uses modules, and the scan would run the preprocessor once more.
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

option(MOLDAU_FUZZ "Build the libFuzzer targets" OFF)
# Three quarters of a source's compile time go into headers. In batches they are read once for several sources; what is
# edited all day (the preset "dev") builds quicker without.
option(MOLDAU_BATCHES "Compile sources in batches" OFF)

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
    message(FATAL_ERROR "The preset gcc needs GCC 16 or newer, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}.")
  endif()
  # GCC does not know clang's attributes for locks, and cannot parse the arguments of this one.
  add_compile_options(-Wno-attributes "-Dacquire_capability(...)=")
  # The last three come from the frames of coroutines, GoogleTest's macros and Abseil's headers.
  add_compile_options(-Wall -Wextra -fno-omit-frame-pointer -Wno-missing-field-initializers -Wno-subobject-linkage
                      -Wno-dangling-else -Wno-cpp)
else()
  add_compile_options(-Wall -Wextra -Wconversion -Wshadow -Wthread-safety -Werror -Werror=switch
                      -Wno-missing-field-initializers -fno-omit-frame-pointer)
endif()
# Every source gets these two, so that libraries and programs can share precompiled headers.
add_compile_options(-fPIE -pthread)
if(NOT CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64")
  add_compile_options(-fsigned-char)  # Nodes of different architectures must compare and hash text alike.
endif()
add_link_options(-fuse-ld=lld -Wl,--as-needed)
add_link_options(LINKER:-z,relro,-z,now,-z,noexecstack)
if(NOT CMAKE_CXX_FLAGS MATCHES "fsanitize")
  add_link_options(-Wl,--gc-sections,--icf=safe)  # for the size of the image
elseif(CMAKE_CXX_FLAGS MATCHES "fsanitize=thread")
  add_link_options(LINKER:--version-script=${CMAKE_CURRENT_LIST_DIR}/tsan_symbols.map)
endif()
include_directories(${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/gen)

find_program(ccache_program ccache)
if(ccache_program)
  set(CMAKE_C_COMPILER_LAUNCHER ${ccache_program})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${ccache_program})
endif()

find_package(PkgConfig REQUIRED)
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)
find_package(GTest REQUIRED)
find_package(Threads REQUIRED)

# The generated headers, which precompiled.h and the static checks need.
add_custom_target(generated)

# moldau_batch_source(VARIABLE NAME SOURCE...): writes a source that includes generated ones. Every preset compiles these
# in batches, or most of the time would go into the same headers.
function(moldau_batch_source variable name)
  set(text "")
  foreach(source IN LISTS ARGN)
    string(REPLACE "${CMAKE_BINARY_DIR}/gen/" "" source ${source})
    string(APPEND text "#include \"${source}\"\n")
  endforeach()
  file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/batches/${name}.cc CONTENT "${text}" @ONLY)
  set(${variable} ${CMAKE_CURRENT_BINARY_DIR}/batches/${name}.cc PARENT_SCOPE)
endfunction()

# moldau_batches(TARGET): has the target's sources compiled in batches, if the preset asks for that.
function(moldau_batches target)
  set_property(GLOBAL APPEND PROPERTY MOLDAU_BATCHED ${target})
  add_dependencies(${target} generated)
endfunction()

# moldau_plan_batches(): replaces the sources of those targets with the batches that cmake/batches.py makes of them. It
# is called once, after all folders.
function(moldau_plan_batches)
  if(CMAKE_CXX_FLAGS MATCHES "-O2")
    set(cold_options "-Oz -g0")
    # Optimizing assertions takes longer than running them.
    set(test_options "-O0 -g0 -U_FORTIFY_SOURCE")
  elseif(CMAKE_CXX_FLAGS MATCHES "-O1")
    set(cold_options -O0)
    set(test_options -O0)
  endif()
  if(CMAKE_CXX_FLAGS MATCHES "fsanitize=address")  # The operator's unit tests spend their time in these.
    set(optimized operator/types/* operator/plan/* operator/node/*)
  endif()
  get_property(targets GLOBAL PROPERTY MOLDAU_BATCHED)
  set(lines "")
  foreach(target IN LISTS targets)
    get_target_property(folder ${target} SOURCE_DIR)
    get_target_property(sources ${target} SOURCES)
    list(TRANSFORM sources PREPEND ${folder}/ REGEX "^[^/]")
    get_target_property(build_folder ${target} BINARY_DIR)
    get_property(twin TARGET ${target} PROPERTY MOLDAU_TWIN)
    string(APPEND lines "${target};${build_folder};${twin};${sources}\n")
  endforeach()
  # A new name in a source or a header may need other batches.
  file(GLOB_RECURSE sources broker/*.cc cli/*.cc common/*.cc controller/*.cc gateway/*.cc operator/*.cc tests/*.cc
    broker/*.h cli/*.h common/*.h controller/*.h gateway/*.h operator/*.h tests/*.h)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS cmake/batches.py cmake/data_path.txt ${sources})
  file(WRITE ${CMAKE_BINARY_DIR}/batches.txt "${lines}")
  execute_process(COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_SOURCE_DIR}/cmake/batches.py ${CMAKE_BINARY_DIR}
    "${cold_options}" "${test_options}" ${optimized} INPUT_FILE ${CMAKE_BINARY_DIR}/batches.txt
    OUTPUT_FILE ${CMAKE_BINARY_DIR}/batches.cmake COMMAND_ERROR_IS_FATAL ANY)
  include(${CMAKE_BINARY_DIR}/batches.cmake)
endfunction()

# moldau_sources(SOURCES TESTS FOLDER...): sets the two variables to the sources and the unit tests in these folders.
function(moldau_sources sources tests)
  list(TRANSFORM ARGN APPEND /*.cc)
  list(TRANSFORM ARGN REPLACE "^\\./" "")
  file(GLOB found CONFIGURE_DEPENDS ${ARGN})
  set(found_tests ${found})
  list(FILTER found EXCLUDE REGEX "_test\\.cc$")
  list(FILTER found_tests INCLUDE REGEX "_test\\.cc$")
  set(${sources} ${found} PARENT_SCOPE)
  set(${tests} ${found_tests} PARENT_SCOPE)
endfunction()

# moldau_library(NAME SOURCES a.cc ... DEPS other ...): a static library of one folder. DEPS are
# its permitted includes.
function(moldau_library name)
  cmake_parse_arguments(arg "" "" "SOURCES;DEPS" ${ARGN})
  if(arg_SOURCES)
    add_library(${name} STATIC ${arg_SOURCES})
    moldau_batches(${name})
    target_link_libraries(${name} PUBLIC ${arg_DEPS})
  else()
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE ${arg_DEPS})
  endif()
endfunction()

# moldau_program(NAME SOURCES a.cc ... DEPS library ... [FIRST library ...]): a program in bin/. The linker keeps the first
# copy of each template, so the libraries FIRST, whose copies are the fastest, come before everything else.
function(moldau_program name)
  cmake_parse_arguments(arg "" "" "SOURCES;DEPS;FIRST" ${ARGN})
  add_executable(${name} ${arg_SOURCES})
  moldau_batches(${name})
  target_link_libraries(${name} PRIVATE ${arg_DEPS})
  if(arg_FIRST AND CMAKE_CXX_FLAGS MATCHES "-O2|fsanitize=address")
    list(TRANSFORM arg_FIRST REPLACE ".+" "$<TARGET_FILE:\\0>")
    target_link_options(${name} PRIVATE LINKER:--whole-archive ${arg_FIRST} LINKER:--no-whole-archive)
  endif()
endfunction()
set(moldau_data_path base io record broker_producer broker_replica broker_fetch broker_log broker_partition broker_access
  broker_node broker_share_core broker_share broker_replication broker_api)

# The kinds of `./dev test` build these targets (tests/driver/kinds.py).
foreach(target tests operator_tests other_tests parsers fuzzers simulators)
  add_custom_target(${target})
endforeach()

# moldau_test(NAME [PARSES] SOURCES a_test.cc ... DEPS library ...): one GoogleTest program, run by ctest.
# TESTDATA is the folder's own testdata/ (working directory of the run). PARSES: of what reads bytes from outside.
# Tests are not optimized, so one that computes for long names its libraries in FIRST, as moldau_program explains.
function(moldau_test name)
  cmake_parse_arguments(arg "PARSES" "TIMEOUT" "SOURCES;DEPS;FIRST" ${ARGN})
  moldau_program(${name} SOURCES ${arg_SOURCES} DEPS ${arg_DEPS} GTest::gtest GTest::gmock GTest::gtest_main
    FIRST ${arg_FIRST})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
  set(command ${name})
  if(CMAKE_CROSSCOMPILING_EMULATOR)
    # A death test executes its argv[0], which must therefore start the emulator again.
    set(command ${CMAKE_BINARY_DIR}/emulated/${name})
    list(JOIN CMAKE_CROSSCOMPILING_EMULATOR "' '" emulator)
    file(GENERATE OUTPUT ${command} CONTENT "#!/bin/sh\nexec '${emulator}' -0 \"$0\" '$<TARGET_FILE:${name}>' \"$@\"\n"
      FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE)
  endif()
  add_test(NAME ${name} COMMAND ${command} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 300)
  endif()
  if(CMAKE_CXX_FLAGS MATCHES "fsanitize" OR CMAKE_CROSSCOMPILING)
    math(EXPR arg_TIMEOUT "${arg_TIMEOUT} * 10")
  endif()
  set(groups other_tests)
  if(name MATCHES "^operator_")  # Under ASan, these take longer than all the others together.
    set(groups operator_tests)
  endif()
  if(arg_PARSES)
    list(APPEND groups parsers)
  endif()
  set_tests_properties(${name} PROPERTIES TIMEOUT ${arg_TIMEOUT} LABELS "unit;${groups}")
  foreach(target tests ${groups})
    add_dependencies(${target} ${name})
  endforeach()
endfunction()

# moldau_with_defects(TWINS LIBRARY ...): compiles those batches of the libraries again that have seeded defects
# (common/base/mutant.h), so that these can be switched on. The result is linked before the clean libraries, from which
# the linker takes only the other batches. All programs share it.
function(moldau_with_defects twins)
  set(made)
  foreach(library IN LISTS ARGN)
    set(twin ${library}_with_defects)
    if(NOT TARGET ${twin})
      set_property(TARGET ${library} PROPERTY MOLDAU_TWIN ${twin})
      get_target_property(sources ${library} SOURCES)
      get_target_property(folder ${library} SOURCE_DIR)
      get_target_property(dependencies ${library} LINK_LIBRARIES)
      list(TRANSFORM sources PREPEND ${folder}/ REGEX "^[^/]")
      add_library(${twin} STATIC ${sources})
      target_compile_definitions(${twin} PRIVATE MOLDAU_MUTANTS)
      target_link_libraries(${twin} PRIVATE ${library} ${dependencies})
    endif()
    list(APPEND made ${twin})
  endforeach()
  set(${twins} ${made} PARENT_SCOPE)
endfunction()

# moldau_mutants(NAME SOURCES a_mutants.cc ... MUTABLE library ... DEPS library ...): a program that proves that the
# seeded defects of the libraries MUTABLE are found; it ends with 0 when all are. The sanitizers have nothing to find
# in it.
function(moldau_mutants name)
  if(CMAKE_CXX_FLAGS MATCHES "fsanitize")
    return()
  endif()
  cmake_parse_arguments(arg "" "" "SOURCES;DEPS;MUTABLE" ${ARGN})
  moldau_with_defects(twins ${arg_MUTABLE})
  moldau_program(${name} SOURCES ${arg_SOURCES} DEPS ${twins} ${arg_DEPS})
  target_compile_definitions(${name} PRIVATE MOLDAU_MUTANTS)
  add_test(NAME ${name} COMMAND ${name})
  set_tests_properties(${name} PROPERTIES LABELS sim TIMEOUT 600)
  add_dependencies(simulators ${name})
endfunction()

# moldau_fuzz(NAME SOURCES a_fuzz.cc DEPS ...): a libFuzzer program when MOLDAU_FUZZ is on.
function(moldau_fuzz name)
  cmake_parse_arguments(arg "" "" "SOURCES;DEPS" ${ARGN})
  if(NOT MOLDAU_FUZZ)
    return()
  endif()
  moldau_program(${name} SOURCES ${arg_SOURCES} DEPS ${arg_DEPS})
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/fuzz)
  add_dependencies(fuzzers ${name})
endfunction()
