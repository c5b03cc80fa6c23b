moldau_library(admin SOURCES configs.cc groups.cc health.cc partitions.cc requests.cc
  DEPS client proto text)
