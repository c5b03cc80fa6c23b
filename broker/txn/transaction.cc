#include "broker/txn/transaction.h"

#include <array>
#include <utility>

namespace broker::txn {
namespace {

constexpr std::array<std::string_view, 7> kNames = {
    "Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort", "Dead"};

}  // namespace

std::string_view name(State state) { return kNames[static_cast<std::size_t>(state)]; }

std::optional<State> state_of(std::string_view name) {
  for (std::size_t i = 0; i < kNames.size(); ++i) {
    if (kNames[i] == name) return static_cast<State>(i);
  }
  return std::nullopt;
}

base::Bytes last_abort_in(const LastAborts& aborts, const TopicPartition& at) {
  const auto found = aborts.find(at);
  return found != aborts.end() ? found->second : base::Bytes();
}

void Transaction::retire_producer() {
  last_aborts.clear();
  retires_producer = false;
  next_producer_id = kNoProducerId;
  if (epoch <= kLastEpoch) last_epoch = std::exchange(epoch, kLastEpoch + std::int16_t{1});
}

std::size_t Transaction::kept_bytes() const {
  std::size_t bytes = id.size();
  for (const auto& [at, position] : last_aborts)
    bytes += sizeof(LastAborts::value_type) + at.topic.size() + position.size();
  return bytes;
}

bool Transaction::same_record(const Transaction& other) const {
  return id == other.id && state == other.state && producer_id == other.producer_id &&
         previous_producer_id == other.previous_producer_id &&
         next_producer_id == other.next_producer_id && epoch == other.epoch &&
         timeout_ms == other.timeout_ms && partitions == other.partitions &&
         started_ms == other.started_ms && updated_ms == other.updated_ms &&
         client_version == other.client_version && last_aborts == other.last_aborts &&
         retires_producer == other.retires_producer && numbers == other.numbers &&
         unchecked == other.unchecked;
}

}  // namespace broker::txn
