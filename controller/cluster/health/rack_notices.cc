#include "controller/cluster/health/rack_notices.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/text.h"
#include "common/meta/reportable_text.h"
#include "controller/cluster/topics/preferred_rack.h"

namespace controller::cluster {
namespace {

constexpr std::size_t kNamedMax = 5;
constexpr std::size_t kRackBytesMax = 100;

std::string quoted_rack(std::string_view rack) {
  return "'" + meta::reportable_text(rack, kRackBytesMax) + "'";
}

std::string first_of(std::vector<std::string> names) {
  if (names.size() > kNamedMax) {
    names[kNamedMax] = "and " + std::to_string(names.size() - kNamedMax) + " more";
    names.resize(kNamedMax + 1);
  }
  return base::join(names, ", ");
}

void add_notice(proto::ClusterHealthReply& health, std::size_t count, const std::string& message) {
  if (count == 0) return;
  auto* notice = health.add_notices();
  notice->set_count(static_cast<std::int32_t>(count));
  notice->set_broker_id(-1);
  notice->set_message(message);
}

}  // namespace

void add_rack_notices(proto::ClusterHealthReply& health, const meta::Image& image) {
  std::set<std::string_view> racks;
  std::vector<std::string> rack_names;
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker->rack.empty() && racks.insert(broker->rack).second)
      rack_names.push_back(quoted_rack(broker->rack));
  }
  std::vector<std::string> unknown;
  std::vector<std::string> elsewhere;
  for (const auto& [name, topic] : image.topics()) {
    const std::string_view rack = preferred_rack(topic->configs);
    if (rack.empty()) continue;
    if (!racks.contains(rack)) {
      unknown.push_back(name + " (" + quoted_rack(rack) + ")");
      continue;
    }
    const auto is_there = [&](base::BrokerId id) { return is_in_rack(id, rack, image); };
    std::int32_t index = -1;
    for (const meta::Partition& partition : topic->partitions) {
      ++index;
      if (std::ranges::none_of(partition.replicas, is_there))
        elsewhere.push_back(name + "-" + std::to_string(index));
    }
  }
  add_notice(
      health, unknown.size(),
      "No broker is in the moldau.preferred.leader.rack of these topics: " + first_of(unknown) +
          (racks.empty() ? ". Set broker.rack on the brokers."
                         : ". The brokers' racks are " + first_of(rack_names) + "."));
  add_notice(health, elsewhere.size(),
             "These partitions have no replica in their topic's moldau.preferred.leader.rack: " +
                 first_of(elsewhere) + ". `moldau balance start` moves one there.");
}

}  // namespace controller::cluster
