find_package(nlohmann_json REQUIRED)
moldau_library(admin SOURCES brokers.cc configs.cc coverage.cc group_batches.cc group_descriptions.cc groups.cc health.cc
  link_json.cc links.cc partitions.cc redrive.cc redrive_letter.cc redrive_plan.cc requests.cc seek.cc share_groups.cc tiers.cc
  group_json.cc topics.cc users.cc
  DEPS client proto text nlohmann_json::nlohmann_json)
moldau_test(admin_test SOURCES coverage_test.cc groups_test.cc health_test.cc links_test.cc partitions_test.cc redrive_test.cc
  seek_test.cc share_groups_test.cc tiers_test.cc topics_test.cc users_test.cc
  DEPS admin sim_world)
