#include "broker/replication/damaged_copy.h"

#include <algorithm>
#include <string_view>

#include "broker/replication/batch_restore.h"
#include "common/record/control.h"

namespace broker {
namespace {

using OpenTxns = std::vector<const ProducerEntry*>;

// Damage in one place takes away at most one of three signs.
bool looks_like_marker(const record::BatchView& batch) {
  if (!is_marker_size(batch.total_size())) return false;
  constexpr std::string_view kPlainStart("\x20\0\0\0\x08\0\0", 7);
  constexpr std::string_view kNumberedStart("\x30\0\0\0\x08\0\0", 7);
  const auto record_start = batch.total_size() == kTxnMarkerSize ? kPlainStart : kNumberedStart;
  const int signs = int{batch.is_control()} +
                    int{batch.has_producer_id() && !batch.has_sequence()} +
                    int{base::as_text(batch.records()).starts_with(record_start)};
  return signs >= 2 && !has_lost_header(batch);
}

// The marker keeps its size. A negative transaction number has no effect.
base::Bytes marker_in_place_of(const record::BatchView& batch, const ProducerEntry& producer,
                               bool commit) {
  return record::build_end_txn_marker({.commit = commit,
                                       .coordinator_epoch = std::max(producer.coordinator_epoch, 0),
                                       .number = batch.total_size() == kTxnMarkerSize ? 0 : -1},
                                      producer.producer_id, producer.producer_epoch,
                                      producer.last_timestamp, batch.base_offset(),
                                      batch.leader_epoch());
}

std::expected<base::Bytes, std::string> rebuild_marker(const record::BatchView& batch,
                                                       const OpenTxns& open,
                                                       const TxnEvidence& evidence) {
  ProducerEntry no_producer;
  no_producer.producer_id = base::ProducerId(record::kNoProducerId);
  if (open.empty()) return marker_in_place_of(batch, no_producer, false);
  if (!evidence.at || !evidence.behind) {
    return std::unexpected("it is a transaction marker, and the leader has an open transaction");
  }
  OpenTxns committed;
  for (const ProducerEntry* producer : open) {
    const auto aborted = std::ranges::find_if(*evidence.at, [&](const AbortedStart& txn) {
      return txn.producer_id == producer->producer_id && txn.first_offset < batch.base_offset();
    });
    if (aborted == evidence.at->end()) {
      committed.push_back(producer);
    } else if (std::ranges::count(*evidence.behind, *aborted) == 0) {
      return marker_in_place_of(batch, *producer, false);
    }
  }
  if (committed.empty()) return marker_in_place_of(batch, no_producer, false);
  // If the marker ended nothing, this commits early what the leader has committed later.
  if (committed.size() > 1) {
    std::erase_if(committed,
                  [&](const auto* it) { return it->producer_id != batch.producer_id(); });
  }
  if (committed.empty()) {
    return std::unexpected("it is a transaction marker that may end any of several transactions");
  }
  return marker_in_place_of(batch, *committed.front(), true);
}

// Returns the aborted transaction that began earlier and includes the batch. If the producer ID is
// unknown, the sequence tells.
const AbortedStart* continued_by(const record::BatchView& batch, const ProducerStates& producers,
                                 const std::vector<AbortedStart>& aborted) {
  const bool is_unknown_producer =
      batch.is_transactional() && producers.find(batch.producer_id()) == nullptr;
  for (const AbortedStart& txn : aborted) {
    if (txn.first_offset >= batch.base_offset()) continue;
    if (txn.producer_id == batch.producer_id()) return &txn;
    const ProducerEntry* producer = producers.find(txn.producer_id);
    if (is_unknown_producer && producer != nullptr && producer->last_sequence() >= 0 &&
        record::add_sequence(producer->last_sequence(), 1) == batch.base_sequence()) {
      return &txn;
    }
  }
  return nullptr;
}

// Only a batch of an aborted transaction has to stay in it: clients that verify no checksums skip
// it by its producer ID and its transactional bit.
base::Bytes with_safe_header(const record::BatchView& batch, const AbortedStart* aborted,
                             const TxnEvidence& evidence) {
  using record::Attributes;
  std::int64_t producer_id = batch.producer_id().value();
  if (producer_id < 0 || producer_id >= evidence.next_producer_id) {
    producer_id = record::kNoProducerId;
  }
  if (aborted != nullptr) producer_id = aborted->producer_id.value();
  const bool is_transactional = evidence.at ? aborted != nullptr : batch.is_transactional();
  const int attributes =
      (batch.attributes() & ~(Attributes::kControl | Attributes::kTransactional)) |
      (is_transactional ? Attributes::kTransactional : 0);
  base::Bytes copy(batch.bytes().begin(), batch.bytes().end());
  base::store_be(&copy[record::Layout::kProducerId], producer_id);
  base::store_be(&copy[record::Layout::kAttributes], static_cast<std::int16_t>(attributes));
  return copy;
}

}  // namespace

std::expected<base::Bytes, std::string> copy_of_damaged(const record::BatchView& batch,
                                                        const ProducerStates& producers,
                                                        const TxnEvidence& evidence) {
  OpenTxns open;
  producers.for_each([&](const ProducerEntry& entry) {
    if (entry.current_txn_first_offset) open.push_back(&entry);
  });
  if (looks_like_marker(batch)) return rebuild_marker(batch, open, evidence);
  const AbortedStart* begins = nullptr;
  if (evidence.at) {
    const auto found = std::ranges::find_if(*evidence.at, [&](const AbortedStart& txn) {
      return txn.first_offset >= batch.base_offset() && txn.first_offset < batch.next_offset();
    });
    if (found != evidence.at->end()) begins = &*found;
  }
  const bool may_be_marker = is_marker_size(batch.total_size()) && !batch.has_sequence();
  const bool is_unsafe = has_lost_header(batch) ? !open.empty() || begins != nullptr || !evidence.at
                                                : may_be_marker && !open.empty();
  if (is_unsafe) return std::unexpected("it may hide the beginning or the end of a transaction");
  const bool may_continue = begins == nullptr && evidence.at;
  return with_safe_header(
      batch, may_continue ? continued_by(batch, producers, *evidence.at) : begins, evidence);
}

}  // namespace broker
