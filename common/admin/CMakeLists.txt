moldau_library(admin SOURCES brokers.cc configs.cc groups.cc health.cc partitions.cc requests.cc seek.cc users.cc
  DEPS client proto text)
moldau_test(admin_test SOURCES groups_test.cc health_test.cc partitions_test.cc seek_test.cc users_test.cc
  DEPS admin sim_world)
