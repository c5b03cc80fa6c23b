file(GLOB_RECURSE static_files CONFIGURE_DEPENDS static/*)
set(embedded ${CMAKE_BINARY_DIR}/gen/gateway/console/files.cc)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/embed.py ${CMAKE_CURRENT_SOURCE_DIR}/static ${embedded}
  DEPENDS embed.py ${static_files}
  COMMENT "Embedding the console's files")

moldau_library(gateway_console SOURCES console_api.cc ${embedded} DEPS gateway_api)
pkg_check_modules(console_zlib REQUIRED IMPORTED_TARGET zlib)
moldau_test(gateway_console_test SOURCES console_api_test.cc DEPS gateway_console PkgConfig::console_zlib)
