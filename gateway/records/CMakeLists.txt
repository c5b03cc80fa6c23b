file(GLOB openapi_files CONFIGURE_DEPENDS openapi/*.json)
set(embedded ${CMAKE_BINARY_DIR}/gen/gateway/records/openapi_parts.cc)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} -DFOLDER=${CMAKE_CURRENT_SOURCE_DIR}/openapi -DOUTPUT=${embedded}
    -P ${CMAKE_CURRENT_SOURCE_DIR}/embed_openapi.cmake
  DEPENDS embed_openapi.cmake ${openapi_files}
  COMMENT "Embedding the OpenAPI document")

file(GLOB log_schemas CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/common/wire/schema/*_log/*.txt)
set(internal_types ${CMAKE_BINARY_DIR}/gen/gateway/records/internal_types.cc)
add_custom_command(OUTPUT ${internal_types}
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/formats/generate.py ${internal_types}
  DEPENDS formats/generate.py ${CMAKE_SOURCE_DIR}/common/wire/schema.py ${log_schemas}
  COMMENT "Generating the JSON of internal records")

moldau_library(gateway_records
  SOURCES cursor.cc event_stream.cc fetch.cc gate.cc openapi.cc page.cc produce.cc produce_request.cc
    read_plan.cc read_query.cc reading.cc record_filter.cc record_printer.cc records_api.cc scan.cc schema_codec.cc
    stream_source.cc topic_cache.cc watch.cc example_route.cc filter_expression.cc part_encoding.cc
    formats/internal_record.cc formats/part_format.cc ${embedded} ${internal_types}
  DEPS base_version gateway_api text)
moldau_test(gateway_records_test
  SOURCES cursor_test.cc fetch_test.cc gate_test.cc page_test.cc produce_request_test.cc read_query_test.cc
    record_filter_test.cc
    produce_test.cc records_api_test.cc scan_test.cc schema_codec_test.cc formats/part_format_test.cc
  DEPS gateway_records sim_world)
