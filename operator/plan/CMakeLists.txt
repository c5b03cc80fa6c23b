moldau_library(operator_plan
  SOURCES action.cc change_online.cc cluster.cc cluster_status.cc decide_brokers.cc decide_controllers.cc draft.cc
    even_out.cc finalize.cc keep_up.cc levels.cc names.cc nodes.cc render_config.cc render_pod.cc render_services.cc render_volume.cc
    authority.cc keep_budgets.cc keep_certificates.cc lock.cc record.cc render_doors.cc render_lock.cc replicas.cc roll.cc
    secret.cc status.cc topic.cc user.cc user_secret.cc verdict.cc
  DEPS base config operator_types)
moldau_test(operator_plan_test
  SOURCES calm_test.cc cluster_test.cc finalize_test.cc killed_test.cc render_test.cc roll_test.cc topic_test.cc
  DEPS operator_plan)
