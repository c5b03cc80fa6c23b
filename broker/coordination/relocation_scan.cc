#include "broker/coordination/relocation_scan.h"

#include <algorithm>

#include "broker/coordination/group_coordinators.h"
#include "broker/group/partition_of.h"
#include "broker/group/record_codec.h"
#include "broker/txn/record_codec.h"
#include "common/base/mutant.h"
#include "common/record/control.h"

namespace broker {
namespace {

// Every key of both topics begins with its kind, followed by the length of the ID and the ID.
std::optional<std::string_view> id_in(base::BytesView key) {
  if (key.size() < 4) return std::nullopt;
  const std::size_t length = base::load_be<std::uint16_t>(&key[2]);
  if (length > key.size() - 4) return std::nullopt;
  return base::as_text(key.subspan(4, length));
}

// The offsets of a group (kinds 0 and 1) are deleted first, then its members, and then its own
// records (kinds 3 and 2).
int deletion_order(const MovedRecord& record) {
  const int kind = base::load_be<std::int16_t>(record.key.data());
  return kind <= 1 ? INT16_MIN : -kind;
}

}  // namespace

LoadResult RelocationScan::add_batch(const record::BatchView& batch) {
  if (batch.is_transactional()) producers_[batch.producer_id()] = {.epoch = batch.producer_epoch()};
  if (batch.is_control()) {
    if (const auto marker = record::parse_end_txn_marker(batch))
      end_transaction(batch.producer_id(), marker->commit);
    return {};
  }
  return load_records(batch, [&](const record::RecordView& record) {
    if (record.key) add_record(batch, *record.key, record.value);
  });
}

void RelocationScan::add_record(const record::BatchView& batch, base::BytesView key,
                                std::optional<base::BytesView> value) {
  const auto id = id_in(key);
  if (!id || group::first_partition_of(*id, location_.partitions) != location_.partition) return;
  const bool stays = group::partition_of(*id, location_.partitions) == location_.partition;
  if (stays && location_.is_offsets_topic) return;
  const base::Bytes name(key.begin(), key.end());
  auto updated = value ? with_partners(key, *value) : std::nullopt;
  if (stays) {
    updated_transactions_.erase(name);
    if (updated) updated_transactions_[name] = std::move(*updated);
    return;
  }
  if (!value) {
    committed_.erase(name);
    for (auto& [producer, offsets] : pending_) offsets.erase(name);
    to_delete_.erase(name);
    return;
  }
  ByKey& into = batch.is_transactional() ? pending_[batch.producer_id()] : committed_;
  into[name] = {.order = ++order_,
                .value = updated ? std::move(*updated) : base::Bytes(value->begin(), value->end())};
  // A group that has only offsets needs the tombstone of a group too.
  if (to_delete_.insert(name).second && location_.is_offsets_topic)
    to_delete_.insert(group::encode_group_tombstone(*id).key);
}

// As in the coordinator, the offset that was written later wins.
void RelocationScan::end_transaction(base::ProducerId producer, bool commit) {
  producers_[producer].committed = commit;
  auto ended = pending_.extract(producer);
  if (ended.empty() || !commit) return;
  for (auto& [key, offset] : ended.mapped()) {
    Newest& known = committed_[key];
    if (known.order < offset.order) known = std::move(offset);
  }
}

// An open transaction lists partitions of __consumer_offsets, not groups, so its markers must reach
// the partners of those too. Returns nothing if the record needs no change.
std::optional<base::Bytes> RelocationScan::with_partners(base::BytesView key,
                                                         base::BytesView value) const {
  if (location_.is_offsets_topic || location_.offsets_partitions == 0 ||
      MUTANT("relocation-marks-no-partners"))
    return std::nullopt;
  txn::LogRecord decoded = txn::decode_record(key, value);
  auto* record = std::get_if<txn::TransactionRecord>(&decoded);
  if (record == nullptr || !record->value || !record->value->is_open()) return std::nullopt;
  const auto before = record->value->partitions;
  for (const txn::TopicPartition& at : before) {
    if (at.topic != kOffsetsTopic) continue;
    record->value->partitions.insert(
        {at.topic, group::partner_of(at.partition, location_.offsets_partitions)});
  }
  if (record->value->partitions == before) return std::nullopt;
  return txn::encode_transaction(*record->value).value;
}

std::vector<MovedRecord> RelocationScan::outgoing() const {
  std::map<std::uint64_t, MovedRecord> by_order;
  for (const auto& [key, newest] : committed_)
    by_order[newest.order] = {.key = key, .value = newest.value};
  for (const auto& [producer, offsets] : pending_) {
    if (MUTANT("relocation-leaves-open-offsets")) break;
    for (const auto& [key, newest] : offsets) {
      by_order[newest.order] = {.key = key,
                                .value = newest.value,
                                .producer_id = producer.value(),
                                .producer_epoch = producers_.at(producer).epoch.value()};
    }
  }
  std::vector<MovedRecord> records;
  records.reserve(by_order.size());
  for (auto& [order, record] : by_order) records.push_back(std::move(record));
  return records;
}

std::vector<MovedRecord> RelocationScan::updated_transactions() const {
  std::vector<MovedRecord> records;
  records.reserve(updated_transactions_.size());
  for (const auto& [key, value] : updated_transactions_)
    records.push_back({.key = key, .value = value});
  return records;
}

// A transaction that spans both partners may have its marker here but not yet there. If the marker
// raised the producer epoch, the transaction accepts no more records, but its outcome is known.
std::optional<MovedRecord> RelocationScan::incoming(MovedRecord record) const {
  const auto here = producers_.find(base::ProducerId(record.producer_id));
  if (here == producers_.end() || here->second.epoch.value() <= record.producer_epoch)
    return record;
  if (!here->second.committed) return std::nullopt;
  return MovedRecord{.key = std::move(record.key), .value = std::move(record.value)};
}

std::vector<MovedRecord> RelocationScan::tombstones() const {
  std::vector<MovedRecord> records;
  records.reserve(to_delete_.size());
  for (const base::Bytes& key : to_delete_) records.push_back({.key = key, .value = std::nullopt});
  std::ranges::sort(records, [](const MovedRecord& a, const MovedRecord& b) {
    return deletion_order(a) != deletion_order(b) ? deletion_order(a) < deletion_order(b)
                                                  : a.key < b.key;
  });
  return records;
}

}  // namespace broker
