#include "broker/share/share_partitions.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/node/reactor_roles.h"
#include "broker/share/share_reactor.h"
#include "broker/share/split_request.h"
#include "common/base/crc32c.h"
#include "common/base/random.h"

namespace broker {
namespace {

using share::SplitRequest;

std::uint32_t hash_of_name(std::string_view name) {
  return base::crc32c(std::as_bytes(std::span(name)));
}

// This is Fibonacci hashing. Unlike a remainder, it also spreads evenly spaced numbers, such as the
// indexes of one leader's partitions.
std::size_t scatter(std::uint64_t number, std::size_t count) {
  return (((number * 0x9E37'79B9'7F4A'7C15) >> 32) * count) >> 32;
}

// Returns the parts of a request, and removes the homes that have none.
std::vector<SplitRequest::Part> parts_at(std::vector<share::ShareReactor*>& homes,
                                         const share::Request& request) {
  std::vector<SplitRequest::Part> parts(homes.size());
  for (std::size_t i = 0; i < request.items.size(); ++i) {
    const share::PartitionId& id = request.items[i].id;
    parts[scatter(id.topic_id.low + static_cast<std::uint32_t>(id.index), parts.size())]
        .items.push_back(i);
  }
  for (std::size_t i = parts.size(); i-- > 0;) {
    parts[i].home = &homes[i]->executor();
    // A session that closes may hold records at every home.
    if (!parts[i].items.empty() || request.closes_session || parts.size() == 1) continue;
    parts.erase(parts.begin() + static_cast<std::ptrdiff_t>(i));
    homes.erase(homes.begin() + static_cast<std::ptrdiff_t>(i));
  }
  return parts;
}

}  // namespace

SharePartitions::SharePartitions(Node& node)
    : node_(node),
      session_totals_{.count_max = static_cast<std::size_t>(
                          std::max(0, node.config.group_share_max_sessions))} {
  for (const auto& reactor : node.reactors) {
    reactors_.push_back(std::make_unique<share::ShareReactor>(node, *reactor, queue_sums_));
    session_shards_.emplace_back(session_totals_);
  }
}

SharePartitions::~SharePartitions() = default;

std::vector<share::ShareReactor*> SharePartitions::homes_of(std::string_view group) const {
  std::vector<share::ShareReactor*> homes(reactors_per_share_group(reactors_.size()));
  std::uint32_t index = hash_of_name(group);
  for (auto& home : homes) home = reactors_[node_.reactor_for(index++).index].get();
  return homes;
}

share::SessionPlan SharePartitions::begin_session(const share::SessionRequest& request) {
  share::SessionPlan plan = [&] {
    const std::uint32_t hash = hash_of_name(request.group) ^ hash_of_name(request.member_id);
    SessionShard& shard = session_shards_[hash % session_shards_.size()];
    const base::Lock lock(shard.mutex);
    return shard.sessions.begin(request);
  }();
  if (plan.replaced != nullptr) release(std::string(request.group), plan.replaced);
  return plan;
}

void SharePartitions::end_connection(std::uint64_t connection) {
  std::vector<share::Sessions::Ended> ended;
  for (SessionShard& shard : session_shards_) {
    const base::Lock lock(shard.mutex);
    std::ranges::move(shard.sessions.end_connection(connection), std::back_inserter(ended));
  }
  for (const auto& [group, holder] : ended) release(group, holder);
}

// A request reaches most homes through another one. Its acknowledgements would be refused after the
// release, so that waits until every home has passed on what it had been given.
void SharePartitions::release(const std::string& group, const share::HolderPtr& holder) {
  const std::vector<share::ShareReactor*> homes = homes_of(group);
  const auto left = std::make_shared<std::atomic<std::size_t>>(homes.size());
  for (share::ShareReactor* home : homes) {
    home->executor().post([home, homes, left, group, holder] {
      if (--*left > 0) return;
      if (homes.size() == 1) return home->release(group, *holder);
      for (share::ShareReactor* each : homes)
        each->executor().post([each, group, holder] { each->release(group, *holder); });
    });
  }
}

std::function<void()> SharePartitions::submit(share::Request request, io::Executor& back,
                                              share::Done done) {
  std::vector<share::ShareReactor*> homes = homes_of(request.group);
  std::vector<SplitRequest::Part> parts = parts_at(homes, request);
  auto operations =
      SplitRequest::split(std::move(request), std::move(parts), back, std::move(done));
  std::function<void()> cancel = [weak = std::weak_ptr(operations.front()->whole())] {
    if (const auto whole = weak.lock()) whole->cancel();
  };
  // A random part chooses its records before the others start, so that none starves.
  const auto seed = static_cast<std::uint64_t>(node_.clock.now().time_since_epoch().count());
  const std::size_t first = base::Random(seed).below(homes.size());
  io::Executor& executor = homes[first]->executor();
  executor.post([first, homes = std::move(homes), operations = std::move(operations)]() mutable {
    homes[first]->start(std::move(operations[first]));
    for (std::size_t i = 0; i < homes.size(); ++i) {
      if (i == first) continue;
      homes[i]->executor().post([home = homes[i], operation = std::move(operations[i])]() mutable {
        home->start(std::move(operation));
      });
    }
  });
  return cancel;
}

void SharePartitions::stop() {
  for (const auto& reactor : reactors_) {
    reactor->executor().post([&home = *reactor] { home.stop(); });
  }
}

std::vector<const share::Stats*> SharePartitions::stats() const {
  std::vector<const share::Stats*> all;
  all.reserve(reactors_.size());
  for (const auto& reactor : reactors_) all.push_back(&reactor->stats());
  return all;
}

}  // namespace broker
