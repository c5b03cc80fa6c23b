moldau_library(gateway_api SOURCES call.cc router.cc DEPS gateway_access schema)
moldau_test(gateway_api_test SOURCES router_test.cc DEPS gateway_api)
