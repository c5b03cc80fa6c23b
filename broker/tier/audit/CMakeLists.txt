# The check of a prefix and the rebuild of its manifests, which `moldau bucket verify` runs without a cluster.
find_package(nlohmann_json REQUIRED)

moldau_sources(sources tests .)
moldau_library(broker_tier_audit SOURCES ${sources} DEPS broker_tier text nlohmann_json::nlohmann_json)
moldau_test(broker_tier_audit_test SOURCES ${tests} DEPS broker_tier_audit sim_disk sim_world)
