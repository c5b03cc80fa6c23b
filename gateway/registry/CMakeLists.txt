moldau_library(gateway_registry SOURCES content.cc md5.cc records.cc state.cc subject_name.cc DEPS base gateway_json)
