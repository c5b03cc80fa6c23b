moldau_library(admin SOURCES brokers.cc configs.cc groups.cc health.cc partitions.cc requests.cc seek.cc users.cc
  DEPS client proto text)
