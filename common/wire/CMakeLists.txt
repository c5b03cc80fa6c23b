# The messages are generated at build time from schema/: one Python run writes all of them and
# touches only what changed.
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)

set(gen_dir ${CMAKE_BINARY_DIR}/gen)
set(generator ${CMAKE_CURRENT_SOURCE_DIR}/generate.py)
file(GLOB schemas CONFIGURE_DEPENDS schema/*/*.txt)
set(generator_inputs ${generator} ${CMAKE_CURRENT_SOURCE_DIR}/cpp.py
    ${CMAKE_CURRENT_SOURCE_DIR}/schema.py ${schemas})
# A new or renamed message changes the list of sources, hence the configuration.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${generator_inputs})

execute_process(COMMAND ${Python3_EXECUTABLE} -B ${generator} --out ${gen_dir} --list
  OUTPUT_VARIABLE listed OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
string(REPLACE "\n" ";" listed "${listed}")
list(TRANSFORM listed PREPEND ${gen_dir}/)
list(FIND listed ${gen_dir}/-- divide)
list(SUBLIST listed 0 ${divide} messages)
math(EXPR after "${divide} + 1")
list(SUBLIST listed ${after} -1 codecs)
set(headers ${messages})
list(FILTER headers INCLUDE REGEX "/msg/")
list(TRANSFORM headers REPLACE "\\.cc$" ".h")
list(APPEND headers ${gen_dir}/common/wire/all_messages.h)

add_custom_command(OUTPUT ${messages} ${codecs} ${headers}
  COMMAND ${Python3_EXECUTABLE} -B ${generator} --out ${gen_dir}
  DEPENDS ${generator_inputs} COMMENT "Generating the wire messages")
add_custom_target(wire_generated DEPENDS ${headers})

# The messages are many tiny sources. Every preset compiles them in batches, or most of the time
# would go into the same headers.
set(batch_size 128)
set(message_batches)
list(LENGTH messages count)
math(EXPR last "${count} - 1")
foreach(start RANGE 0 ${last} ${batch_size})
  list(SUBLIST messages ${start} ${batch_size} members)
  moldau_batch_source(batch_source messages_${start} ${members})
  list(APPEND message_batches ${batch_source})
endforeach()
moldau_library(wire SOURCES api_key.cc error_code.cc frame.cc reader.cc writer.cc ${message_batches}
  DEPS base)
add_dependencies(wire wire_generated)

# Every message behind one interface, for tests and fuzzing.
moldau_library(wire_codecs SOURCES ${codecs} DEPS wire)
moldau_library(wire_oracle SOURCES schema_oracle.cc DEPS base)
moldau_test(wire_messages_test PARSES SOURCES messages_test.cc DEPS wire_codecs wire_oracle)
moldau_test(wire_captured_frames_test PARSES SOURCES captured_frames_test.cc DEPS wire_codecs)
if(NOT CMAKE_CXX_FLAGS MATCHES "fsanitize=thread")  # which has an operator new of its own
  moldau_test(wire_allocation_test PARSES SOURCES allocation_test.cc DEPS wire_codecs wire_oracle)
endif()
moldau_test(wire_test PARSES SOURCES frame_test.cc golden_test.cc reader_writer_test.cc DEPS wire)
