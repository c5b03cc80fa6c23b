moldau_library(gateway SOURCES authentication.cc dispatcher.cc gateway.cc
  DEPS gateway_api
    base_version)
