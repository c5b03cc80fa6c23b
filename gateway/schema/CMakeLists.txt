moldau_library(schema SOURCES schema.cc DEPS base gateway_json)
