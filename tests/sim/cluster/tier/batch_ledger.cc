#include "tests/sim/cluster/tier/batch_ledger.h"

#include <iterator>
#include <string_view>
#include <utility>

namespace sim {

BatchLedger::BatchLedger(Facts& facts, std::string topic, std::int32_t partition)
    : facts_(facts), topic_(std::move(topic)), partition_(partition) {}

BatchLedger::Batches::const_iterator BatchLedger::first_ending_after(std::int64_t offset) const {
  const auto next = batches_.upper_bound(offset);
  return next != batches_.begin() && std::prev(next)->second.end > offset ? std::prev(next) : next;
}

void BatchLedger::record(const record::BatchView& batch, const std::string& witness) {
  const std::int64_t start = batch.base_offset().value();
  const std::int64_t end = batch.next_offset().value();
  const std::string_view bytes = base::as_text(batch.bytes());
  const auto wrong = [&](const char* what) {
    facts_.wrong(witness + " has a batch of " + name() + " at " + std::to_string(start) + what);
  };
  const auto known = first_ending_after(start);
  if (known != batches_.end() && known->first < end) {
    if (known->second.bytes != bytes) wrong(" that differs from the one seen before");
    return;
  }
  if (!batch.crc_ok()) return wrong(" with a bad checksum");
  batches_.emplace(start, Batch{end, batch.max_timestamp(), std::string(bytes)});
}

void BatchLedger::forget_from(std::int64_t offset) {
  batches_.erase(first_ending_after(offset), batches_.end());
}

std::int64_t BatchLedger::size_from(std::int64_t offset) const {
  std::size_t size = 0;
  for (auto at = first_ending_after(offset); at != batches_.end(); ++at) {
    size += at->second.bytes.size();
  }
  return static_cast<std::int64_t>(size);
}

std::optional<std::int64_t> BatchLedger::first_not_older(std::int64_t offset,
                                                         base::WallMs time) const {
  for (auto at = first_ending_after(offset); at != batches_.end(); ++at) {
    if (at->second.timestamp >= time) return at->first;
  }
  return std::nullopt;
}

std::optional<base::WallMs> BatchLedger::timestamp_at(std::int64_t offset) const {
  const auto at = first_ending_after(offset);
  if (at == batches_.end() || at->first > offset) return std::nullopt;
  return at->second.timestamp;
}

}  // namespace sim
