// Merges state batches, and converts them from and to the structs of messages and records.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "broker/share_state/requests.h"

namespace broker::share_state {

// Returns whether the offsets, the state and the count are possible.
bool is_valid(const StateBatch& batch);

// Returns an upper bound for the bytes that the batches take in a record or a request.
std::size_t encoded_size(std::span<const StateBatch> batches);

// Returns sorted, disjoint batches from `start` on, in which equal neighbours are joined. Each
// offset gets the highest delivery count that any batch gives it, then the highest state, then the
// highest revision, then the latest time. The order of merges therefore does not matter. All
// batches must be valid, and `stored` must be a result of this function. `changes` may be in any
// order, and may overlap. Reasons beyond kReasonBytesPerStateMax are left out.
std::vector<StateBatch> merge(std::span<const StateBatch> stored,
                              std::span<const StateBatch> changes,
                              std::optional<base::Offset> start);

// An initialization that keeps an existing state may have this start, from base::kLossLevel on. It
// is stored as offset 0 with kAtLogStart for State::last_record_epoch. The first leader then starts
// where its log does, and does not count the offsets before that as removed.
inline constexpr base::Offset kEarliestStart{-2};
inline constexpr base::LeaderEpoch kAtLogStart{-3};

template <class WireBatch>
std::vector<StateBatch> batches_from_wire(const std::vector<WireBatch>& from) {
  std::vector<StateBatch> to;
  to.reserve(from.size());
  for (const WireBatch& batch : from) {
    to.push_back({.first = base::Offset(batch.first_offset),
                  .last = base::Offset(batch.last_offset),
                  .state = static_cast<DeliveryState>(batch.delivery_state),
                  .delivery_count = batch.delivery_count,
                  .not_before_ms = batch.not_before_ms,
                  .duration_ms = batch.duration_ms,
                  .revision = batch.revision,
                  .holder_id = batch.holder_id,
                  .reason = batch.reason});
  }
  return to;
}

template <class WireBatch>
void batches_to_wire(const std::vector<StateBatch>& from, std::vector<WireBatch>& to) {
  to.reserve(from.size());
  for (const StateBatch& batch : from) {
    to.push_back({.first_offset = batch.first.value(),
                  .last_offset = batch.last.value(),
                  .delivery_state = std::to_underlying(batch.state),
                  .delivery_count = batch.delivery_count,
                  .not_before_ms = batch.not_before_ms,
                  .duration_ms = batch.duration_ms,
                  .revision = batch.revision,
                  .holder_id = batch.holder_id,
                  .reason = batch.reason});
  }
}

inline std::optional<base::Offset> start_from_wire(std::int64_t start) {
  return start < 0 ? std::nullopt : std::optional(base::Offset(start));
}
inline std::int64_t start_to_wire(std::optional<base::Offset> start) {
  return start ? start->value() : -1;
}

}  // namespace broker::share_state
