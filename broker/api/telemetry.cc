// GetTelemetrySubscriptions and PushTelemetry, version 0 (KIP-714).
#include "broker/api/handlers.h"
#include "broker/telemetry/client_metrics.h"
#include "common/wire/msg/get_telemetry_subscriptions_request.h"
#include "common/wire/msg/get_telemetry_subscriptions_response.h"
#include "common/wire/msg/push_telemetry_request.h"
#include "common/wire/msg/push_telemetry_response.h"

namespace broker::api {
namespace {

ClientMetrics::Sender telemetry_sender(const Context& context) {
  return {.user = context.caller.user(),
          .client_id = context.client_id,
          .software_name = context.use.software_name,
          .software_version = context.use.software_version,
          .address = context.peer};
}

}  // namespace

// As in Kafka, every authenticated client may call both APIs.
bool guard(Context&, wire::GetTelemetrySubscriptionsRequest&,
           Reply<wire::GetTelemetrySubscriptionsResponse>&) {
  return true;
}

bool guard(Context&, wire::PushTelemetryRequest&, Reply<wire::PushTelemetryResponse>&) {
  return true;
}

void get_telemetry_subscriptions(Context& context,
                                 const wire::GetTelemetrySubscriptionsRequest& request,
                                 Reply<wire::GetTelemetrySubscriptionsResponse> reply) {
  reply(context.node.client_metrics->subscription_of(telemetry_sender(context),
                                                     request.client_instance_id));
}

void push_telemetry(Context& context, const wire::PushTelemetryRequest& request,
                    Reply<wire::PushTelemetryResponse> reply) {
  wire::PushTelemetryResponse response;
  response.error_code = context.node.client_metrics->push(telemetry_sender(context), request);
  reply(response);
}

}  // namespace broker::api
