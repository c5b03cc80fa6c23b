moldau_library(controller_rules SOURCES config_rules.cc controller_config.cc DEPS cluster controller config host_tls)
moldau_library(controller_metrics SOURCES controller_metrics.cc DEPS controller_rules cluster controller config host)

moldau_library(controller_process SOURCES controller_pages.cc controller_process.cc tool_session.cc
  audit.cc
  DEPS control controller_metrics controller_rules controller host host_grpc config)

moldau_program(moldau-controller SOURCES main.cc DEPS controller_process host_node_main host_allocator)
