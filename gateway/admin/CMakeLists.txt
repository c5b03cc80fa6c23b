moldau_library(gateway_admin SOURCES listing.cc DEPS admin config gateway_api)
