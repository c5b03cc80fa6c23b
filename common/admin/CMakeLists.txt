moldau_library(admin SOURCES configs.cc groups.cc partitions.cc requests.cc DEPS client proto)
