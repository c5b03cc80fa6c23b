moldau_library(sim_disk SOURCES sim_disk.cc sim_state.cc DEPS base io)
moldau_test(sim_disk_test
  SOURCES crash_test.cc log_check.cc log_workload.cc log_workload_upkeep.cc sim_disk_test.cc
  DEPS sim_disk broker_log
  FIRST sim_disk broker_log)
moldau_test(sim_compact_test
  SOURCES compact_check.cc compact_crash_test.cc compact_workload.cc
  DEPS sim_disk broker_log)
moldau_fuzz(log_fuzz SOURCES log_fuzz.cc DEPS sim_disk broker_log)
