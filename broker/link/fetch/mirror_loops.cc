#include "broker/link/fetch/mirror_loops.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/link/core/limits.h"
#include "broker/link/link_clients.h"

namespace broker {
namespace {

// From this version on, which Kafka 2.8 has, the source tells a fetcher where their logs diverge.
constexpr std::int16_t kFetchWithDivergence = 12;
constexpr std::int16_t kFetchNewestUsed = 17;
// A throttled link still asks for this much, so that requests are worth their cost.
constexpr std::int64_t kThrottledFetchBytesMin = 16 << 10;

}  // namespace

struct MirrorLoops::Shared {
  SourceSecurityPtr security;
  ReplicationThrottle throttle;
};

MirrorLoops::MirrorLoops(Node& node, const meta::Link& link, SourceSecurityPtr security,
                         base::Random random, LoopRegistry& registry)
    : node_(node),
      link_(link),
      shared_(std::make_shared<Shared>()),
      random_(random),
      registry_(registry) {
  shared_->security = std::move(security);
  if (link.bytes_per_second > 0) shared_->throttle.set_bound(link.bytes_per_second);
}

ReplicationThrottle& MirrorLoops::throttle() { return shared_->throttle; }

MirrorLoops::Loop& MirrorLoops::loop(const LoopId& id) {
  Loop& out = loops_[id];
  if (out.loop != nullptr) return out;
  std::int64_t bytes_max = node_.config.link_fetch_max_bytes;
  if (link_.bytes_per_second > 0) {
    // All loops together then overshoot by a fraction of a second.
    const std::int64_t share =
        link_.bytes_per_second / (4 * std::int64_t{node_.config.link_fetchers});
    bytes_max = std::min(bytes_max, std::max(share, kThrottledFetchBytesMin));
  }
  Reactor& reactor = node_.reactor_for(static_cast<std::uint32_t>(loops_made_++));
  const FetchLoop::Source source{
      .peer = {.connection = source_connection_options(link_, *shared_->security),
               .versions = {.min = kFetchWithDivergence,
                            .max = id.uses_names ? kFetchWithDivergence : kFetchNewestUsed}},
      .timeout = kSourceFetchTimeout,
      .kept_alive = shared_};
  out.executor = &reactor.executor;
  out.loop = std::make_shared<FetchLoop>(
      reactor.executor, *shared_->security->nets[reactor.index], node_.diag,
      random_.split("loop " + std::to_string(loops_made_)),
      FetchLoop::Options{.self = node_.broker_id,
                         .leader = id.leader,
                         .partition_bytes_max = static_cast<std::int32_t>(bytes_max),
                         .response_bytes_max = static_cast<std::int32_t>(bytes_max),
                         .throttle = &shared_->throttle,
                         .source = source});
  std::erase_if(registry_, [](const auto& each) { return each.expired(); });
  registry_.push_back(out.loop);
  return out;
}

// The partition goes to the leader's loop that has the fewest.
void MirrorLoops::assign(base::BrokerId leader, const io::Address& address,
                         FetchLoop::Assignment assignment) {
  const FollowKey key = assignment.key;
  remove(key);
  LoopId best{.leader = leader, .uses_names = assignment.source_topic.id == base::Uuid{}};
  const auto load = [this](const LoopId& id) {
    const auto found = loops_.find(id);
    return found == loops_.end() ? 0 : found->second.partitions;
  };
  for (LoopId id = best; std::cmp_less(id.index, node_.config.link_fetchers); ++id.index) {
    if (load(id) < load(best)) best = id;
  }
  Loop& chosen = loop(best);
  chosen.address = address;
  ++chosen.partitions;
  chosen.to_assign.insert_or_assign(key, std::move(assignment));
  where_[key] = best;
}

void MirrorLoops::remove(const FollowKey& key) {
  const auto at = where_.find(key);
  if (at == where_.end()) return;
  Loop& from = loops_.at(at->second);
  --from.partitions;
  from.to_assign.erase(key);
  from.to_remove.push_back(key);
  where_.erase(at);
}

void MirrorLoops::flush() {
  for (auto& [id, each] : loops_) {
    if (each.partitions == 0) {
      each.executor->post([loop = std::move(each.loop)] { loop->stop(); });
      continue;
    }
    if (each.to_assign.empty() && each.to_remove.empty()) continue;
    std::vector<FetchLoop::Assignment> added;
    for (auto& [key, assignment] : std::exchange(each.to_assign, {})) {
      added.push_back(std::move(assignment));
    }
    each.executor->post([loop = each.loop, address = each.address, added = std::move(added),
                         removed = std::exchange(each.to_remove, {})]() mutable {
      if (!removed.empty()) loop->remove(removed);
      loop->set_leader(address, false);
      if (!added.empty()) loop->assign(std::move(added));
    });
  }
  std::erase_if(loops_, [](const auto& each) { return each.second.partitions == 0; });
}

void MirrorLoops::stop() {
  where_.clear();
  for (auto& [id, each] : loops_) each.partitions = 0;
  flush();
}

}  // namespace broker
