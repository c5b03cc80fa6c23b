moldau_library(broker_access
  SOURCES caller.cc client_traffic.cc connection_limits.cc gate.cc pending_logins.cc quotas.cc
  DEPS auth config meta io base)
