moldau_library(gateway_queue
  SOURCES caller_queues.cc queue_api.cc queue_request.cc queue_watch.cc receipt.cc receive.cc
  DEPS client_share gateway_records)
moldau_test(gateway_queue_test SOURCES queue_api_test.cc queue_request_test.cc receipt_test.cc
  DEPS gateway_queue sim_world)
