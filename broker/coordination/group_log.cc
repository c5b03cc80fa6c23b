// What a shard of groups reads and writes: batches, those of transactions and their ends among
// them.
#include "broker/coordination/group_shard.h"
#include "common/base/mutant.h"
#include "common/record/builder.h"
#include "common/record/control.h"

namespace broker {

using wire::ErrorCode;

LoadResult GroupKind::replay(Core& core, const record::BatchView& batch) {
  if (batch.is_control()) {
    if (const auto marker = record::parse_end_txn_marker(batch)) {
      core.replay_end(batch.producer_id(), marker->commit);
    }
    return {};
  }
  return load_records(batch, [&](const record::RecordView& record) {
    if (!record.key) return;
    if (batch.is_transactional()) {
      core.replay_pending(batch.producer_id(), *record.key, record.value);
    } else {
      core.replay(*record.key, record.value);
    }
  });
}

base::Bytes GroupKind::encode(const Append& append, BatchAppend& batch) {
  if (append.marker) {
    batch.transaction_version = append.marker->transaction_version;
    return record::build_end_txn_marker({.commit = append.marker->commit,
                                         .coordinator_epoch = append.marker->coordinator_epoch,
                                         .number = append.marker->number},
                                        append.producer->id, append.producer->epoch,
                                        append.timestamp_ms);
  }
  record::BatchOptions options;
  if (append.producer) {
    options.transactional = true;
    options.producer_id = append.producer->id;
    options.producer_epoch = append.producer->epoch;
  }
  record::BatchBuilder builder(options);
  for (const group::Record& record : append.records) {
    builder.add(append.timestamp_ms, base::BytesView(record.key),
                record.value ? std::optional<base::BytesView>(*record.value) : std::nullopt);
  }
  return builder.build();
}

// What the log would say to a commit within a transaction, or to its end: asked before the core is
// ahead of it.
ErrorCode GroupShard::check_producer(const GroupRequest& request) {
  if (const auto* ended = std::get_if<group::EndTransaction>(&request)) {
    return partition_->txns
        .check_marker(ended->producer.id, ended->producer.epoch, ended->marker.coordinator_epoch,
                      ended->marker.transaction_version, ended->marker.number)
        .error;
  }
  const auto* commit = std::get_if<group::CommitOffsets>(&request);
  if (commit == nullptr || !commit->producer) return ErrorCode::kNone;
  const group::Producer& producer = *commit->producer;
  // A repeated marker or an election also breaks the guard. The client's retry is verified again.
  if (commit->guard && !partition_->txns.is_verified(producer.id, *commit->guard) &&
      !MUTANT("group-commits-after-the-end")) {
    return ErrorCode::kCoordinatorLoadInProgress;
  }
  const auto error = partition_->try_log([&](Log& log) {
    const ProducerEntry* entry = log.producers().find(producer.id);
    const bool is_old = entry != nullptr && producer.epoch < entry->producer_epoch;
    return is_old ? ErrorCode::kInvalidProducerEpoch : ErrorCode::kNone;
  });
  return error.value_or(ErrorCode::kNotLeaderOrFollower);
}

}  // namespace broker
