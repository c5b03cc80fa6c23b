// Estimates the bytes of memory that groups take, and that requests would add to them. Everything
// whose size a client chooses counts once for each copy that is kept. The functions are pure.
#pragma once

#include <cstddef>
#include <string_view>

#include "broker/group/group_coordinator.h"

namespace broker::group {

// It visits every group, member and offset.
std::size_t footprint_of(const GroupCoordinator& shard);
std::size_t empty_group_footprint(std::string_view group_id);

struct Growth {
  std::string_view group_id;  // It points into the request.
  std::size_t bytes = 0;      // A request that only replaces what is there adds none.
};

// A visitor of requests. Assignments that the coordinator computes count only once they exist.
struct GrowthOf {
  const GroupCoordinator& shard;
  std::string_view client_id;
  const Topics* topics = nullptr;  // Only the requests of share groups need them.

  Growth operator()(const CommitOffsets& request) const;
  Growth operator()(const wire::JoinGroupRequest& request) const;
  Growth operator()(const wire::SyncGroupRequest& request) const;
  Growth operator()(const ConsumerHeartbeat& heartbeat) const;
  Growth operator()(const StreamsHeartbeat& heartbeat) const;
  Growth operator()(const ShareHeartbeat& heartbeat) const;
  Growth operator()(const SubscribeShareGroup& request) const;
  Growth operator()(const ResetShareOffsets& request) const;
  Growth operator()(const auto& /*other*/) const { return {}; }
};

}  // namespace broker::group
