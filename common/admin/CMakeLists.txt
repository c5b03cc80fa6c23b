moldau_library(admin SOURCES configs.cc partitions.cc requests.cc DEPS client proto)
