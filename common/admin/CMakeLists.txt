moldau_library(admin SOURCES partitions.cc requests.cc DEPS client proto)
