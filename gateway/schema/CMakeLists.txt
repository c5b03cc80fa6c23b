moldau_library(schema
  SOURCES schema.cc parse.cc json_text.cc comparer.cc
    avro/avro.cc avro/model.cc avro/parser.cc avro/defaults.cc avro/printer.cc avro/compatibility.cc avro/encoder.cc
    avro/decoder.cc
  DEPS base gateway_json)
