#include "broker/shell/zone_metrics.h"

#include <string>

#include "broker/node/stats.h"

namespace broker::shell {

void add_zone_metrics(host::Metrics& metrics, const Node& node) {
  for (const auto& reactor : node.reactors) {
    for (const ZoneTraffic::Flow& flow : ZoneTraffic::kFlows) {
      metrics.counter(
          "moldau_zone_traffic_bytes_total",
          "Bytes of records that the broker received from producers, or sent to consumers and "
          "followers. The cause is produce, consume or replicate, and the other end's zone is "
          "same, other or unknown.",
          {{"cause", std::string(flow.cause_name)}, {"zone", std::string(flow.zone_name)}},
          reactor->stats->zones.total(flow));
    }
  }
  // A counter would fall whenever one reactor forgets a client ID that another one still has.
  metrics.gauges("moldau_consumer_without_rack_bytes_per_second",
                 "The rate at which the 20 busiest client IDs without client.rack have fetched "
                 "records in the last 30 to 60 seconds. Only brokers with a rack report it.",
                 [&node](const host::Metrics::Emit& emit) {
                   for (const auto& [client_id, rate] : zone_rates(node).busiest_consumers())
                     emit({{"client_id", client_id}}, rate);
                 });
}

}  // namespace broker::shell
