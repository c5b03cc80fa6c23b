#include "broker/coordination/leavers.h"

#include <algorithm>

#include "broker/coordination/group_coordinators.h"
#include "broker/group/partition_of.h"
#include "broker/group/record_codec.h"
#include "broker/partition/log_reader.h"
#include "broker/txn/record_codec.h"
#include "common/base/mutant.h"
#include "common/record/control.h"

namespace broker {
namespace {

// Every key of both topics begins with its kind, and then the id with its length.
std::optional<std::string_view> id_in(base::BytesView key) {
  if (key.size() < 4) return std::nullopt;
  const std::size_t length = base::load_be<std::uint16_t>(&key[2]);
  if (length > key.size() - 4) return std::nullopt;
  return base::as_text(key.subspan(4, length));
}

// A group ends with its offsets (kinds 0 and 1), then its members, then its own records (3 and 2).
int clearing_rank(const MovedRecord& record) {
  const int kind = base::load_be<std::int16_t>(record.key.data());
  return kind <= 1 ? INT16_MIN : -kind;
}

}  // namespace

std::string Leavers::take(const record::BatchView& batch) {
  if (batch.is_transactional()) producers_[batch.producer_id()] = {.epoch = batch.producer_epoch()};
  if (batch.is_control()) {
    if (const auto marker = record::parse_end_txn_marker(batch))
      end_transaction(batch.producer_id(), marker->commit);
    return {};
  }
  return for_each_record(batch, [&](const record::RecordView& record) {
    if (record.key) take(batch, *record.key, record.value);
  });
}

void Leavers::take(const record::BatchView& batch, base::BytesView key,
                   std::optional<base::BytesView> value) {
  const auto id = id_in(key);
  if (!id || group::first_partition_of(*id, place_.partitions) != place_.partition) return;
  const bool stays = group::partition_of(*id, place_.partitions) == place_.partition;
  if (stays && place_.of_groups) return;
  const base::Bytes name(key.begin(), key.end());
  auto wider = value ? with_partners(key, *value) : std::nullopt;
  if (stays) {
    widened_.erase(name);
    if (wider) widened_[name] = std::move(*wider);
    return;
  }
  if (!value) {
    settled_.erase(name);
    for (auto& [producer, offsets] : pending_) offsets.erase(name);
    to_clear_.erase(name);
    return;
  }
  ByKey& into = batch.is_transactional() ? pending_[batch.producer_id()] : settled_;
  into[name] = {++order_, wider ? std::move(*wider) : base::Bytes(value->begin(), value->end())};
  // A group that has only offsets ends with the tombstone of a group all the same.
  if (to_clear_.insert(name).second && place_.of_groups)
    to_clear_.insert(group::encode_group_tombstone(*id).key);
}

// As the coordinator does: of two offsets the one that was written later counts.
void Leavers::end_transaction(base::ProducerId producer, bool commit) {
  producers_[producer].committed = commit;
  auto ended = pending_.extract(producer);
  if (ended.empty() || !commit) return;
  for (auto& [key, offset] : ended.mapped()) {
    Newest& known = settled_[key];
    if (known.order < offset.order) known = std::move(offset);
  }
}

// An open transaction knows partitions of __consumer_offsets, not groups: its markers have to reach
// their partners too. Nothing: the record stays as it is.
std::optional<base::Bytes> Leavers::with_partners(base::BytesView key,
                                                  base::BytesView value) const {
  if (place_.of_groups || place_.offsets_partitions == 0 || MUTANT("relocation-marks-no-partners"))
    return std::nullopt;
  txn::LogRecord decoded = txn::decode_record(key, value);
  auto* record = std::get_if<txn::TransactionRecord>(&decoded);
  if (record == nullptr || !record->value || !record->value->is_open()) return std::nullopt;
  const auto before = record->value->partitions;
  for (const txn::TopicPartition& at : before) {
    if (at.topic != kOffsetsTopic) continue;
    record->value->partitions.insert(
        {at.topic, group::partner_of(at.partition, place_.offsets_partitions)});
  }
  if (record->value->partitions == before) return std::nullopt;
  return txn::encode_transaction(*record->value).value;
}

std::vector<MovedRecord> Leavers::leaving() const {
  std::map<std::uint64_t, MovedRecord> by_order;
  for (const auto& [key, newest] : settled_)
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

std::vector<MovedRecord> Leavers::widened() const {
  std::vector<MovedRecord> records;
  records.reserve(widened_.size());
  for (const auto& [key, value] : widened_) records.push_back({.key = key, .value = value});
  return records;
}

// A transaction over both partners may have its marker here and not yet there. If that raised the
// producer's epoch nothing can be added to the transaction, but its outcome is known.
std::optional<MovedRecord> Leavers::arriving(MovedRecord record) const {
  const auto here = producers_.find(base::ProducerId(record.producer_id));
  if (here == producers_.end() || here->second.epoch.value() <= record.producer_epoch)
    return record;
  if (!here->second.committed) return std::nullopt;
  return MovedRecord{.key = std::move(record.key), .value = std::move(record.value)};
}

std::vector<MovedRecord> Leavers::tombstones() const {
  std::vector<MovedRecord> records;
  records.reserve(to_clear_.size());
  for (const base::Bytes& key : to_clear_) records.push_back({.key = key, .value = std::nullopt});
  std::ranges::sort(records, [](const MovedRecord& a, const MovedRecord& b) {
    return clearing_rank(a) != clearing_rank(b) ? clearing_rank(a) < clearing_rank(b)
                                                : a.key < b.key;
  });
  return records;
}

}  // namespace broker
