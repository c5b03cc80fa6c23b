moldau_library(gateway_api SOURCES call.cc router.cc DEPS gateway_access schema)
