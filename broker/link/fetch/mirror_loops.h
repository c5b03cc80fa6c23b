// The fetch loops of one link: up to moldau.link.fetchers for each broker of the source, spread
// over the reactors. One loop has one request in flight, so several are needed to fill a long round
// trip. It lives on the home executor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "broker/link/source_security.h"
#include "broker/node/node.h"
#include "broker/replication/fetch_loop.h"
#include "common/base/random.h"

namespace broker {

// All loops of a broker that may still exist, for Links::abandon().
using LoopRegistry = std::vector<std::weak_ptr<FetchLoop>>;

class MirrorLoops {
 public:
  // `node` and `registry` outlive it. It keeps the link's name and its limit of throughput.
  MirrorLoops(Node& node, const meta::Link& link, SourceSecurityPtr security, base::Random random,
              LoopRegistry& registry);

  // These two are collected until flush(), because each change interrupts a loop's long poll.
  void assign(base::BrokerId leader, const io::Address& address, FetchLoop::Assignment assignment);
  void remove(const FollowKey& key);
  void flush();
  // The loops stop on their own executors, before anything that is posted there later.
  void stop();
  // Other reads from the source count against the same limit.
  ReplicationThrottle& throttle();

 private:
  struct LoopId {
    base::BrokerId leader;
    std::size_t index = 0;
    bool uses_names = false;  // The topics have no IDs, which the newer versions of Fetch require.
    friend auto operator<=>(const LoopId&, const LoopId&) = default;
  };
  struct Loop {
    std::shared_ptr<FetchLoop> loop;
    io::Executor* executor = nullptr;
    std::size_t partitions = 0;
    io::Address address;
    std::map<FollowKey, FetchLoop::Assignment> to_assign;
    std::vector<FollowKey> to_remove;
  };
  struct Shared;
  Loop& loop(const LoopId& id);

  Node& node_;
  const meta::Link link_;
  const std::shared_ptr<Shared> shared_;
  base::Random random_;
  LoopRegistry& registry_;
  std::map<LoopId, Loop> loops_;
  std::map<FollowKey, LoopId> where_;
  std::uint64_t loops_made_ = 0;
};

}  // namespace broker
