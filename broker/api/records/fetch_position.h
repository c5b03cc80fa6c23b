// Turns what a Fetch request says of one partition's position into the request for that partition.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "broker/fetch/fetch_session.h"
#include "broker/partition/append_and_read.h"
#include "common/meta/tier/loss.h"

namespace broker {

// The caller adds the limits and the isolation level.
inline ReadRequest read_request_of(const FetchTarget& target,
                                   const std::optional<ReadRequest::Follower>& follower) {
  ReadRequest request{.from = base::Offset(target.fetch_offset), .follower = follower};
  if (target.leader_epoch >= 0) request.leader_epoch = base::LeaderEpoch(target.leader_epoch);
  if (target.last_fetched_epoch >= 0 ||
      (follower && target.last_fetched_epoch == kBeforeAllEpochs.value())) {
    request.last_fetched_epoch = base::LeaderEpoch(target.last_fetched_epoch);
  }
  if (!follower) return request;
  request.follower->log_start = base::Offset(target.log_start);
  request.follower->has_gap = target.has_gap;
  request.follower->epoch_end = {base::LeaderEpoch(target.ended_epoch),
                                 base::Offset(target.epoch_end)};
  if (target.generation >= 0)
    request.follower->terms = {.generation = target.generation, .stamp = target.stamp};
  return request;
}

// Returns whether only lost records lie between `from` and the log's start. A consumer then goes on
// at the start, because auto.offset.reset could make it skip the records after them.
inline bool is_in_leading_gap(std::vector<const meta::Loss*> losses, base::Offset from,
                              base::Offset log_start) {
  return from < log_start &&
         meta::given_up_end(std::move(losses), from, /*counts_not_restored=*/true) >= log_start;
}

}  // namespace broker
