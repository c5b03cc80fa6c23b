// Moldau Admin, version 0, an API of our own that is not advertised: passes a call of service Admin
// (proto/controller.proto) on to the active controller, so that one broker's address is all that
// people and scripts need. Why: docs/decisions/0010-admin-over-kafka.md.
#include <algorithm>
#include <iterator>

#include "broker/access/access_control.h"
#include "broker/api/handlers.h"
#include "broker/api/proto_values.h"
#include "broker/hosting/partition_table.h"
#include "broker/link/links.h"
#include "broker/node/zone_traffic.h"
#include "broker/partition/partition.h"
#include "common/base/level.h"
#include "common/wire/msg/moldau_admin_request.h"
#include "common/wire/msg/moldau_admin_response.h"
#include "proto/link_methods.h"
#include "proto/loss_methods.h"
#include "proto/topic_restore_methods.h"
#include "proto/traffic.pb.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

// What Kafka's own protocol has no word for, or fewer words than people need.
constexpr std::string_view kMethods[] = {
    proto::methods::kAddVoter,         proto::methods::kAlterLink,
    proto::methods::kAlterMirrors,     proto::methods::kAlterPartitionReassignments,
    proto::methods::kClusterHealth,    proto::methods::kDescribeLinks,
    proto::methods::kDescribeQuorum,   proto::methods::kDrainBroker,
    proto::methods::kElectLeaders,     proto::methods::kListPartitionReassignments,
    proto::methods::kMayRestart,       proto::methods::kRebalance,
    proto::methods::kRemoveVoter,      proto::methods::kResumeBroker,
    proto::methods::kUnregisterBroker,
};
// Below this feature version the controllers may not know these, and have recorded nothing.
constexpr std::string_view kLossLevelMethods[] = {
    proto::methods::kListLosses,        proto::methods::kAcknowledgeLosses,
    proto::methods::kRestoreTopic,      proto::methods::kCancelTopicRestore,
    proto::methods::kListTopicRestores,
};

void add_zone_rates(const ZoneTraffic::Rates& rates, proto::TrafficReply& out) {
  for (std::size_t i = 0; i < rates.flows.size(); ++i) {
    auto& flow = *out.add_flows();
    flow.set_cause(std::string(ZoneTraffic::kFlows[i].cause_name));
    flow.set_zone(std::string(ZoneTraffic::kFlows[i].zone_name));
    flow.set_bytes_per_second(rates.flows[i]);
  }
  for (const auto& [client_id, rate] : rates.busiest_consumers()) {
    auto& consumer = *out.add_consumers_without_rack();
    consumer.set_client_id(client_id);
    consumer.set_bytes_per_second(rate);
  }
}

base::Bytes traffic_of(Node& node) {
  proto::TrafficReply out;
  const auto table = node.partitions->snapshot();
  for (const auto& [id, topic] : table->by_id) {
    auto& sum = *out.add_topics();
    sum.set_name(topic->name);
    for (const auto& partition : topic->partitions) {
      if (!partition) continue;
      const PartitionTraffic& now = partition->traffic;
      sum.set_bytes_in(sum.bytes_in() + now.produced_bytes);
      sum.set_bytes_out(sum.bytes_out() + now.fetched_bytes);
      sum.set_records_in(sum.records_in() + now.produced_records);
    }
  }
  for (const auto& [who, counts] : node.access_control->traffic.all()) {
    auto& client = *out.add_clients();
    client.set_user(who.user);
    client.set_client_id(who.client_id);
    client.set_host(who.host);
    client.set_bytes_in(counts->bytes_in);
    client.set_bytes_out(counts->bytes_out);
    client.set_requests(counts->requests);
  }
  add_zone_rates(zone_rates(node), out);
  base::Bytes bytes(out.ByteSizeLong());
  out.SerializeToArray(bytes.data(), static_cast<int>(bytes.size()));
  return bytes;
}

// Only brokers have a link's credentials, so this broker looks at the source itself.
void check_link(Context& context, const wire::MoldauAdminRequest& request,
                Reply<wire::MoldauAdminResponse> reply) {
  auto respond = [reply = std::move(reply)](const std::string& answer) mutable {
    const auto bytes = base::as_bytes(answer);
    reply({.payload = {bytes.begin(), bytes.end()}});
  };
  context.node.links->check(
      request.method, std::string(base::as_text(request.payload)),
      [&reactor = context.reactor.executor,
       respond = std::move(respond)](std::string answer) mutable {
        reactor.post([respond = std::move(respond), answer = std::move(answer)]() mutable {
          respond(answer);
        });
      });
}

}  // namespace

void moldau_admin(Context& context, const wire::MoldauAdminRequest& request,
                  Reply<wire::MoldauAdminResponse> reply) {
  wire::MoldauAdminResponse response;
  if (request.method == proto::methods::kTraffic) {
    response.payload = traffic_of(context.node);
    return reply(response);
  }
  if (request.method == proto::methods::kPreviewLink ||
      request.method == proto::methods::kVerifyLink) {
    return check_link(context, request, std::move(reply));
  }
  const bool needs_loss_level = std::ranges::count(kLossLevelMethods, request.method) > 0;
  if (needs_loss_level && context.node.image()->level() < base::kLossLevel) {
    response.error_code = ErrorCode::kUnsupportedVersion;
    response.error_message =
        "This needs feature version " + std::to_string(base::kLossLevel) +
        ": see `moldau cluster upgrade status`. Until then, `moldau cluster health` shows losses.";
    return reply(response);
  }
  if (!needs_loss_level && std::ranges::find(kMethods, request.method) == std::end(kMethods)) {
    response.error_code = ErrorCode::kUnsupportedVersion;
    response.error_message = "unknown method " + request.method;
    return reply(response);
  }
  context.node.controller->forward(
      request.method, std::string(base::as_text(request.payload)), timeout_of(request.timeout_ms),
      context.reactor.executor,
      [reply = std::move(reply)](std::expected<std::string, CallError> answer) mutable {
        wire::MoldauAdminResponse out;
        if (answer) {
          const auto bytes = base::as_bytes(*answer);
          out.payload.assign(bytes.begin(), bytes.end());
        } else {
          out.error_code = answer.error().code;
          out.error_message = answer.error().message;
        }
        reply(out);
      });
}

}  // namespace broker::api
