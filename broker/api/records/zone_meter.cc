#include "broker/api/records/zone_meter.h"

#include <cstdint>

#include "broker/node/stats.h"

namespace broker::api {

ZoneMeter::ZoneMeter(const Context& context, std::string_view rack,
                     const std::optional<ReadRequest::Follower>& follower)
    : reactor_(context.reactor),
      cause_(follower ? ZoneTraffic::Cause::kReplicate : ZoneTraffic::Cause::kConsume) {
  const auto& own_rack = context.node.config.broker_rack;
  if (!own_rack || own_rack->empty()) return;
  if (follower) {
    const meta::ImagePtr image = context.node.image();
    if (const meta::Broker* broker = image->broker(follower->id))
      zone_ = zone_of(broker->rack, *own_rack);
    return;
  }
  zone_ = zone_of(rack, *own_rack);
  if (rack.empty()) client_id_size_ = context.client_id.copy(client_id_.data(), client_id_.size());
}

void ZoneMeter::count(const wire::FetchResponse& response) const {
  std::uint64_t bytes = 0;
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) bytes += partition.records.size();
  }
  if (bytes == 0) return;
  ZoneTraffic& traffic = reactor_.stats->zones;
  const base::Instant now = reactor_.executor.now();
  traffic.add(cause_, zone_, bytes, now);
  if (client_id_size_)
    traffic.add_consumer_without_rack({client_id_.data(), *client_id_size_}, bytes, now);
}

}  // namespace broker::api
