moldau_library(gateway_admin SOURCES bodies.cc listing.cc DEPS admin config gateway_api)
