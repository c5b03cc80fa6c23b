moldau_library(operator_plan
  SOURCES action.cc drill.cc
    names.cc ownership.cc readiness.cc request.cc secret.cc status.cc cluster/change_online.cc
    cluster/bucket.cc render/render_bucket.cc
    cluster/check_change.cc cluster/cluster.cc cluster/cluster_status.cc cluster/decide_brokers.cc
    cluster/decide_controllers.cc cluster/disruption_budgets.cc cluster/draft.cc cluster/even_out.cc
    cluster/feature_versions.cc cluster/finalize.cc cluster/keep_up.cc cluster/nodes.cc cluster/pod_health.cc
    cluster/resource_quota.cc cluster/restart_cause.cc cluster/roll.cc cluster/saved_state.cc cluster/services.cc
    cluster/volumes.cc gateway/gateway.cc gateway/reconcile_gateway.cc gateway/render_gateway.cc gateway/subject_plan.cc
    links/link_credentials.cc links/link_plan.cc links/link_request.cc links/link_status.cc
    connect/connect_names.cc connect/connect_plan.cc connect/internal_topics.cc connect/render_workers.cc
    connect/worker_problems.cc connect/worker_settings.cc
    connectors/connector_plan.cc connectors/connector_report.cc connectors/connector_request.cc
    connectors/connector_secrets.cc connectors/connector_status.cc connectors/redactor.cc
    connectors/connector_metrics.cc
    plugins/plugin_parts.cc
    render/render_config.cc render/render_network.cc render/render_pod.cc render/render_security.cc
    render/render_services.cc render/render_volume.cc render/workload.cc security/certificates.cc security/cluster_ca.cc
    security/lost_fields.cc security/security_phase.cc topics/replicas.cc topics/topic.cc topics/topic_limits.cc
    users/user.cc users/user_marker.cc users/user_secret.cc
  DEPS base config operator_types)
moldau_test(operator_plan_test
  SOURCES ownership_test.cc secret_test.cc cluster/calm_test.cc cluster/check_change_test.cc cluster/cluster_test.cc
    cluster/bucket_test.cc
    cluster/controls_test.cc cluster/finalize_test.cc cluster/half_deleted_test.cc cluster/killed_test.cc
    cluster/pod_health_test.cc cluster/resource_quota_test.cc cluster/restart_cause_test.cc cluster/roll_test.cc
    cluster/saved_state_test.cc cluster/services_test.cc cluster/volumes_test.cc gateway/gateway_test.cc
    connect/connect_plan_test.cc connect/render_workers_test.cc
    gateway/subject_plan_test.cc links/link_credentials_test.cc links/link_plan_test.cc
    links/link_request_test.cc render/render_security_test.cc
    plugins/plugin_parts_test.cc
    render/render_test.cc security/certificates_test.cc security/cluster_ca_test.cc security/lost_fields_test.cc
    topics/topic_limits_test.cc topics/topic_test.cc users/user_marker_test.cc users/user_test.cc
    connectors/connector_plan_test.cc connectors/connector_status_test.cc connectors/connector_metrics_test.cc
  DEPS operator_plan host_allocator
  FIRST operator_types operator_plan)

# The init containers that fetch plugins get this script as an argument.
file(READ plugins/fetch.sh fetch_script)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS plugins/fetch.sh)
set(embedded_script ${CMAKE_BINARY_DIR}/gen/operator/plan/plugins/fetch_script.cc)
file(CONFIGURE OUTPUT ${embedded_script} @ONLY CONTENT [[
#include "operator/plan/plugins/fetch_script.h"
const char* const kube::kFetchScript = R"script(@fetch_script@)script";
]])
target_sources(operator_plan PRIVATE ${embedded_script})
