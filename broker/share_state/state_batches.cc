#include "broker/share_state/state_batches.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <tuple>

#include "broker/share_state/limits.h"

namespace broker::share_state {
namespace {

using BatchSpan = std::span<const StateBatch>;

constexpr base::Offset kBeyondAll{INT64_MAX};

auto priority_of(const StateBatch& batch) {
  return std::tie(batch.delivery_count, batch.state, batch.revision, batch.not_before_ms,
                  batch.duration_ms, batch.holder_id, batch.reason);
}

bool is_sorted_and_disjoint(BatchSpan batches) {
  return std::ranges::adjacent_find(batches, [](const StateBatch& a, const StateBatch& b) {
           return a.last >= b.first;
         }) == batches.end();
}

// Drops the batches that end before `at`, and returns the first offset that the rest has from
// there.
base::Offset skip_to(BatchSpan& batches, base::Offset at) {
  while (!batches.empty() && batches.front().last < at) batches = batches.subspan(1);
  return batches.empty() ? kBeyondAll : std::max(at, batches.front().first);
}

void drop_excess_reasons(std::vector<StateBatch>& batches) {
  std::size_t size = 0;
  for (StateBatch& batch : batches) {
    size += batch.reason.size();
    if (size > limits::kReasonBytesPerStateMax) std::string().swap(batch.reason);
  }
}

// Each of `a` and `b` is sorted and disjoint.
std::vector<StateBatch> merge_sorted(BatchSpan a, BatchSpan b, base::Offset at) {
  std::vector<StateBatch> merged;
  merged.reserve(a.size() + b.size());
  while (true) {
    base::Offset a_first = skip_to(a, at);
    base::Offset b_first = skip_to(b, at);
    if (b_first < a_first) {
      std::swap(a, b);
      std::swap(a_first, b_first);
    }
    if (a.empty()) break;
    const bool overlaps = a_first == b_first;
    StateBatch piece =
        overlaps && priority_of(b.front()) > priority_of(a.front()) ? b.front() : a.front();
    piece.first = a_first;
    piece.last = std::min(a.front().last, overlaps ? b.front().last : b_first - 1);
    if (!merged.empty() && merged.back().last + 1 == piece.first &&
        priority_of(merged.back()) == priority_of(piece)) {
      merged.back().last = piece.last;
    } else {
      merged.push_back(piece);
    }
    at = piece.last + 1;
  }
  drop_excess_reasons(merged);
  return merged;
}

}  // namespace

bool is_valid(const StateBatch& batch) {
  return batch.first >= base::Offset(0) && batch.first <= batch.last && batch.last < kBeyondAll &&
         batch.state >= DeliveryState::kAvailable && batch.state <= DeliveryState::kArchived &&
         batch.delivery_count >= 0;
}

// A tagged field has two bytes for its tag, and then its length.
std::size_t encoded_size(BatchSpan batches) {
  std::size_t size = 0;
  for (const StateBatch& batch : batches) {
    size += 20;
    if (batch.not_before_ms != 0) size += 11;
    if (batch.duration_ms != 0) size += 7;
    if (batch.revision != 0) size += 7;
    if (!batch.holder_id.is_zero()) size += 19;
    if (!batch.reason.empty()) size += 8 + batch.reason.size();
  }
  return size;
}

std::vector<StateBatch> merge(BatchSpan stored, BatchSpan changes,
                              std::optional<base::Offset> start) {
  const base::Offset from = start.value_or(base::Offset(0));
  if (is_sorted_and_disjoint(changes)) return merge_sorted(stored, changes, from);
  const std::size_t half = changes.size() / 2;
  const auto front = merge({}, changes.first(half), start);
  return merge_sorted(stored, merge(front, changes.subspan(half), start), from);
}

}  // namespace broker::share_state
