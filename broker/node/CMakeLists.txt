# What the parts of a broker find each other by.
moldau_library(broker_node SOURCES node.cc reactor.cc zone_traffic.cc DEPS broker_membership broker_fetch config meta io base)
moldau_test(broker_node_test SOURCES reactor_roles_test.cc zone_traffic_test.cc DEPS broker_node)
