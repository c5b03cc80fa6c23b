#include "gateway/admin/charts/zone_route.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <string>
#include <vector>

#include "common/admin/brokers.h"
#include "common/wire/msg/moldau_admin_request.h"
#include "common/wire/msg/moldau_admin_response.h"
#include "proto/methods.h"
#include "proto/traffic.pb.h"

namespace gateway::console_api {
namespace {

client::Try<proto::TrafficReply> traffic_in(const admin::Arrival& arrival) {
  const auto response = admin::decode<wire::MoldauAdminResponse>(arrival);
  if (!response) return std::unexpected(response.error());
  if (auto good = admin::accepted("cluster", response->error_code, response->error_message); !good)
    return std::unexpected(good.error());
  proto::TrafficReply reply;
  // A broker of an earlier release sends no flows.
  if (!reply.ParseFromString(std::string(base::as_text(response->payload))) ||
      reply.flows().empty()) {
    return std::unexpected(admin::missing_from_response("the traffic by zone"));
  }
  return reply;
}

// Apache Kafka would close the connection, and without racks there is nothing to show.
io::Task<client::Try<std::vector<admin::Arrival>>> ask_brokers(client::Client& client) {
  const auto metadata =
      co_await admin::fetch_metadata(client, std::vector<std::string>(), kBrokerTimeout);
  if (!metadata) co_return std::unexpected(metadata.error());
  const auto has_rack = [](const auto& broker) { return broker.rack.has_value(); };
  if (std::ranges::none_of(metadata->brokers, has_rack) ||
      !(co_await admin::describe_cluster(client, *metadata, kBrokerTimeout)).is_moldau()) {
    co_return std::vector<admin::Arrival>();
  }
  wire::MoldauAdminRequest request;
  request.method = proto::methods::kTraffic;
  std::vector<admin::Message> messages;
  messages.reserve(metadata->brokers.size());
  for (const auto& broker : metadata->brokers)
    messages.push_back(admin::message(client::Target::broker_id(broker.node_id), request));
  co_return co_await admin::send_all(client, std::move(messages), client.now() + kBrokerTimeout);
}

// A trickle is rounded up, so that it does not look like no traffic.
std::int64_t whole(double rate) { return std::llround(std::ceil(rate)); }

Json consumers_json(const std::map<std::string, double>& rates) {
  std::multimap<double, std::string, std::greater<>> by_rate;
  for (const auto& [client_id, rate] : rates) by_rate.emplace(rate, client_id);
  Json consumers = Json::array();
  for (const auto& [rate, client_id] : by_rate) {
    if (consumers.size() == kPageItemsDefault) break;
    consumers.push_back({{"client_id", client_id}, {"bytes_per_second", whole(rate)}});
  }
  return consumers;
}

}  // namespace

Page get_zone_traffic(Context& context) {
  const auto arrivals = co_await ask_brokers(context.reads);
  if (!arrivals) co_return fail(arrivals.error());
  std::map<std::string, std::map<std::string, double>> flows;
  std::map<std::string, double> consumers;
  for (const admin::Arrival& arrival : *arrivals) {
    const auto reply = traffic_in(arrival);
    if (!reply) {
      context.warnings.add("Traffic between zones is missing", reply.error(), kDescribeCluster);
      continue;
    }
    for (const auto& flow : reply->flows())
      flows[flow.cause()][flow.zone()] += flow.bytes_per_second();
    for (const auto& consumer : reply->consumers_without_rack())
      consumers[consumer.client_id()] += consumer.bytes_per_second();
  }
  Json causes = Json::array();
  for (const auto& [cause, zones] : flows) {
    Json row{{"cause", cause}};
    for (const auto& [zone, rate] : zones) row[zone] = whole(rate);
    causes.push_back(std::move(row));
  }
  co_return Json{{"causes", std::move(causes)},
                 {"consumers_without_rack", consumers_json(consumers)}};
}

}  // namespace gateway::console_api
