moldau_library(gateway_admin SOURCES bodies.cc config_routes.cc listing.cc routes.cc topic_changes.cc topic_routes.cc group_changes.cc group_routes.cc DEPS admin config gateway_api)
