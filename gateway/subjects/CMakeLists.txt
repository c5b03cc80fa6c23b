# The store is a library of its own, because the simulator needs nothing else.
moldau_library(gateway_schema_store SOURCES schema_store.cc topic_reader.cc topic_writer.cc DEPS client gateway_registry)
moldau_library(gateway_subjects SOURCES routes.cc subjects_api.cc DEPS gateway_api gateway_schema_store base_version)
moldau_test(gateway_subjects_test SOURCES schema_store_test.cc DEPS gateway_schema_store sim_world)
