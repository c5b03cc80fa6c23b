moldau_library(broker SOURCES broker.cc broker_stop.cc DEPS broker_api broker_dead_letter broker_link broker_tier)
moldau_test(broker_in_flight_test SOURCES in_flight_test.cc records_api_test.cc security_api_test.cc share_api_test.cc
  remote_api_test.cc share_backlog_test.cc share_split_test.cc share_state_test.cc clean_stop_test.cc
  listing_api_test.cc DEPS sim_node)
moldau_test(broker_schema_api_test SOURCES schema_api_test.cc DEPS sim_node)
if(NOT CMAKE_CXX_FLAGS MATCHES "fsanitize=thread")  # which has an operator new of its own
  moldau_test(broker_request_cost_test SOURCES request_cost_test.cc DEPS sim_node wire_oracle
    FIRST ${moldau_data_path})
endif()
