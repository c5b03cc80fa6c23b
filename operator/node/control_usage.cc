// This part of Control counts topics and partitions for the limits of namespaces.
#include <algorithm>
#include <limits>
#include <utility>

#include "common/base/timed_uuid.h"
#include "operator/node/control_calls.h"
#include "proto/methods.h"

namespace kube {
namespace {

constexpr base::Duration kCountsTtl = std::chrono::seconds(2);
// This exceeds the time that a plan's requests can take, plus kCountsTtl.
constexpr base::Duration kReservationTtl = std::chrono::seconds(60);

}  // namespace

io::Task<std::expected<Control::PartitionCounts, std::string>> Control::partition_counts(
    std::string prefix) {
  if (!counts_at_ || executor_.now() - *counts_at_ >= kCountsTtl) {
    const ControlResult listed = co_await io::Callback<ControlResult>(
        [&](auto resume) { listings_.add({}, std::move(resume)); });
    if (!listed) co_return std::unexpected(listed.error());
  }
  PartitionCounts out;
  for (auto at = listed_.lower_bound(prefix); at != listed_.end() && at->first.starts_with(prefix);
       ++at)
    out[at->first] = at->second.partitions;
  std::erase_if(reserved_, [&](const auto& each) { return each.second.until <= executor_.now(); });
  for (const auto& [topic, each] : reserved_) {
    if (topic.starts_with(prefix)) out[topic] = std::max(out[topic], each.partitions);
  }
  co_return out;
}

std::optional<base::WallMs> Control::age_of(const std::string& topic) const {
  const auto at = listed_.find(topic);
  return at == listed_.end() ? 0 : at->second.age;
}

void Control::reserve(const std::string& topic, std::int32_t partitions) {
  reserved_[topic] = {.partitions = partitions, .until = executor_.now() + kReservationTtl};
}

// Every caller that waits keeps this Control alive.
void Control::send_listing(Waiting<std::monostate, ControlResult> waiting, const std::string& after,
                           Listed listed) {
  proto::DescribeTopicsRequest request;
  request.set_all(true);
  request.set_after(after);
  ask<proto::DescribeTopicsReply>(
      proto::methods::kDescribeTopics, request.SerializeAsString(),
      [this, waiting = std::move(waiting), listed = std::move(listed)](auto reply) mutable {
        if (!reply) return fail_all(waiting, reply.error());
        for (const auto& each : reply->topics()) {
          if (each.internal()) continue;
          ListedTopic& topic = listed[each.name()] = {.partitions = each.partitions_size()};
          if (reply->now_ms() == 0) continue;
          const auto created = base::time_of(uuid_of(each.topic_id()));
          topic.age =
              created ? reply->now_ms() - *created : std::numeric_limits<base::WallMs>::max();
        }
        if (reply->has_more() && !reply->topics().empty()) {
          const std::string& last = reply->topics().rbegin()->name();
          return send_listing(std::move(waiting), last, std::move(listed));
        }
        listed_ = std::move(listed);
        counts_at_ = executor_.now();
        for (auto& each : waiting) each.answer(ControlResult());
      });
}

}  // namespace kube
