moldau_library(cli_text SOURCES
  csv.cc encode.cc habits.cc json_members.cc line_format.cc message_format.cc offset_spec.cc properties.cc quantity.cc table.cc when.cc wrap.cc
  DEPS base config fmt::fmt nlohmann_json::nlohmann_json)
moldau_test(cli_text_test SOURCES
  encode_test.cc line_format_test.cc message_format_test.cc offset_spec_test.cc properties_test.cc quantity_test.cc
  table_test.cc when_test.cc wrap_test.cc
  DEPS cli_text)
