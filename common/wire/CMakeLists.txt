# The messages are generated at build time from schema/: one Python run writes all of them and
# touches only what changed.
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
add_dependencies(generated wire_generated)

set(on_data_path "/msg/((produce|fetch|share_fetch|share_acknowledge)_(request|response)|(request|response)_header)\\.cc$")
set(others ${messages})
list(FILTER messages INCLUDE REGEX ${on_data_path})
list(FILTER others EXCLUDE REGEX ${on_data_path})
moldau_batch_source(data_path data_path ${messages})
moldau_batch_source(others others ${others})
moldau_library(wire SOURCES api_key.cc error_code.cc frame.cc reader.cc writer.cc ${data_path} ${others}
  DEPS base)

# Every message behind one interface, for tests and fuzzing.
moldau_library(wire_codecs SOURCES ${codecs} DEPS wire)
moldau_library(wire_oracle SOURCES schema_oracle.cc DEPS base)
if(NOT CMAKE_CXX_FLAGS MATCHES "fsanitize=thread")  # which has an operator new of its own
  moldau_test(wire_allocation_test PARSES SOURCES allocation_test.cc DEPS wire_codecs wire_oracle)
endif()
moldau_test(wire_test PARSES
  SOURCES captured_frames_test.cc codec_test.cc frame_test.cc golden_test.cc messages_test.cc reader_writer_test.cc
  DEPS wire wire_codecs wire_oracle)
