moldau_library(io SOURCES disk.cc executor.cc http.cc http_redirect.cc object_store.cc reserve_disk.cc task_scope.cc
  DEPS base)
moldau_test(io_test PARSES SOURCES http_redirect_test.cc reserve_disk_test.cc task_scope_test.cc task_test.cc
  DEPS io sim_disk sim_world)
