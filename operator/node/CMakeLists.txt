moldau_sources(sources tests . cluster connect links users)
file(GLOB fakes CONFIGURE_DEPENDS test_*.cc)
list(REMOVE_ITEM sources ${fakes})
moldau_library(operator_node SOURCES ${sources} DEPS base wire meta io admin proto operator_types operator_plan)
moldau_test(operator_node_test SOURCES ${tests} ${fakes}
  DEPS operator_node sim_world host_allocator
  FIRST operator_types operator_plan operator_node)
