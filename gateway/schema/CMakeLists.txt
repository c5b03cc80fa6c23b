moldau_library(schema SOURCES schema.cc parse.cc DEPS base gateway_json)
