# The few functions that every folder's CMakeLists.txt is written with.

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

option(MOLDAU_FUZZ "Build the libFuzzer targets" OFF)
# Three quarters of a source's compile time go into headers. In batches they are read once for several sources; what is
# edited all day (the preset "dev") builds quicker without.
option(MOLDAU_BATCHES "Compile sources in batches" OFF)

add_compile_options(-Wall -Wextra -Wconversion -Wshadow -Wthread-safety -Werror -Werror=switch
                    -Wno-missing-field-initializers -fno-omit-frame-pointer)
add_link_options(-fuse-ld=lld -Wl,--as-needed)
if(NOT CMAKE_CXX_FLAGS MATCHES "fsanitize")
  add_link_options(-Wl,--gc-sections,--icf=safe)  # for the size of the image
endif()
include_directories(${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/gen)

find_program(ccache_program ccache)
if(ccache_program)
  set(CMAKE_C_COMPILER_LAUNCHER ${ccache_program})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${ccache_program})
endif()

find_package(PkgConfig REQUIRED)
find_package(GTest REQUIRED)
find_package(Threads REQUIRED)

# moldau_batch_source(VARIABLE NAME SOURCE...): writes a source that includes the others. CMake's UNITY_BUILD would name
# them by absolute paths, and then ccache could not share the object between clones.
function(moldau_batch_source variable name)
  set(text "")
  foreach(source IN LISTS ARGN)
    string(REPLACE "${CMAKE_BINARY_DIR}/gen/" "" source ${source})
    string(REPLACE "${CMAKE_SOURCE_DIR}/" "" source ${source})
    string(APPEND text "#include \"${source}\"\n")
  endforeach()
  file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/batches/${name}.cc CONTENT "${text}" @ONLY)
  set(${variable} ${CMAKE_CURRENT_BINARY_DIR}/batches/${name}.cc PARENT_SCOPE)
endfunction()

# moldau_batches(TARGET): compiles its sources in the batches that cmake/batches.py has chosen for their folder. A source
# stays alone if it already has the property SKIP_UNITY_BUILD_INCLUSION.
function(moldau_batches target)
  if(NOT MOLDAU_BATCHES)
    return()
  endif()
  get_target_property(sources ${target} SOURCES)
  get_target_property(folder ${target} SOURCE_DIR)
  set(batches)
  set(alone)
  foreach(source IN LISTS sources)
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder} NORMALIZE OUTPUT_VARIABLE path)
    get_source_file_property(is_excluded ${path} SKIP_UNITY_BUILD_INCLUSION)
    if(DEFINED "moldau_batch_${path}" AND NOT is_excluded)
      list(APPEND batches ${moldau_batch_${path}})
      list(APPEND members_${moldau_batch_${path}} ${path})
    else()
      list(APPEND alone ${source})
    endif()
  endforeach()
  list(REMOVE_DUPLICATES batches)
  set(compiled)
  foreach(batch IN LISTS batches)
    moldau_batch_source(batch_source ${target}/${batch} ${members_${batch}})
    list(APPEND compiled ${batch_source})
  endforeach()
  set_property(TARGET ${target} PROPERTY SOURCES ${compiled} ${alone})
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

# What the kinds of `./dev test` run: `unit` and `asan`, `parsers`, `fuzz`, `sim`.
add_custom_target(tests)
add_custom_target(parsers)
add_custom_target(fuzzers)
add_custom_target(simulators)

# moldau_test(NAME [PARSES] SOURCES a_test.cc ... DEPS library ...): one GoogleTest program, run by ctest.
# TESTDATA is the folder's own testdata/ (working directory of the run). PARSES: of what reads bytes from outside.
function(moldau_test name)
  cmake_parse_arguments(arg "PARSES" "TIMEOUT" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} ${arg_SOURCES})
  moldau_batches(${name})
  target_link_libraries(${name} PRIVATE ${arg_DEPS} GTest::gtest GTest::gmock GTest::gtest_main)
  # Optimizing assertions takes longer than running them. Programs that simulate, or that have workloads or fixtures
  # among their sources, keep the preset's level. So do the operator's, which run whole reconciles, and all libraries.
  set(not_assertions ${arg_SOURCES})
  list(FILTER not_assertions EXCLUDE REGEX "_test\\.cc$")
  if(CMAKE_CXX_FLAGS MATCHES "-O2" AND NOT not_assertions AND NOT "${arg_DEPS}" MATCHES "(^|;)(sim_|operator_(plan|node|shell))")
    target_compile_options(${name} PRIVATE -O0 -U_FORTIFY_SOURCE)
  endif()
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
  add_test(NAME ${name} COMMAND ${name} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 300)
  endif()
  set_tests_properties(${name} PROPERTIES TIMEOUT ${arg_TIMEOUT} LABELS unit)
  add_dependencies(tests ${name})
  if(arg_PARSES)
    set_tests_properties(${name} PROPERTIES LABELS "unit;parsers")
    add_dependencies(parsers ${name})
  endif()
endfunction()

# moldau_with_defects(TWINS LIBRARY ...): the libraries once more, with their seeded defects (common/base/mutant.h) to be
# switched on. Linked before the clean ones, of which the linker then takes nothing. All programs share them.
function(moldau_with_defects twins)
  set(made)
  foreach(library IN LISTS ARGN)
    set(twin ${library}_with_defects)
    if(NOT TARGET ${twin})
      get_target_property(listed ${library} SOURCES)
      get_target_property(folder ${library} SOURCE_DIR)
      get_target_property(dependencies ${library} LINK_LIBRARIES)
      set(sources)
      foreach(source IN LISTS listed)
        cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder})
        list(APPEND sources ${source})
      endforeach()
      add_library(${twin} STATIC ${sources})
      target_compile_definitions(${twin} PRIVATE MOLDAU_MUTANTS)
      target_link_libraries(${twin} PRIVATE ${dependencies})
    endif()
    list(APPEND made ${twin})
  endforeach()
  set(${twins} ${made} PARENT_SCOPE)
endfunction()

# moldau_mutants(NAME SOURCES a_mutants.cc ... MUTABLE library ... DEPS library ...): a program that proves that the
# seeded defects of the libraries MUTABLE are found; it ends with 0 when all are.
function(moldau_mutants name)
  cmake_parse_arguments(arg "" "" "SOURCES;DEPS;MUTABLE" ${ARGN})
  moldau_with_defects(twins ${arg_MUTABLE})
  add_executable(${name} ${arg_SOURCES})
  moldau_batches(${name})
  target_compile_definitions(${name} PRIVATE MOLDAU_MUTANTS)
  target_link_libraries(${name} PRIVATE ${twins} ${arg_DEPS})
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
  add_executable(${name} ${arg_SOURCES})
  moldau_batches(${name})
  target_link_libraries(${name} PRIVATE ${arg_DEPS})
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/fuzz)
  add_dependencies(fuzzers ${name})
endfunction()
