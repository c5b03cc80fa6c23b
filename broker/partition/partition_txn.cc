#include "broker/partition/partition_txn.h"

#include <algorithm>

#include "broker/partition/locked_partition.h"
#include "broker/partition/producers/duplicate.h"
#include "broker/partition/producers/shared_producer_ids.h"
#include "broker/producer/inherited.h"
#include "broker/producer/log_position.h"
#include "common/base/mutant.h"
#include "common/record/control.h"

namespace broker {

using wire::ErrorCode;

namespace {

bool is_open(const ProducerStates& producers, base::ProducerId id, base::ProducerEpoch epoch) {
  const ProducerEntry* entry = producers.find(id);
  return entry != nullptr && entry->current_txn_first_offset && entry->producer_epoch == epoch;
}

// The records of an open transaction may all be deleted, or unknown to a producer snapshot.
base::Offset last_offset_in_transaction(const ProducerEntry& entry) {
  return std::max(entry.last_data_offset(), *entry.current_txn_first_offset);
}

// A log loses its end only between two leaderships, so this transaction cannot lack its marker.
bool is_open_in_leadership(const LockedPartition& locked, base::ProducerId id,
                           base::ProducerEpoch epoch) {
  const Leadership* led = locked.state.leadership();
  if (led == nullptr || !is_open(locked.log->producers(), id, epoch)) return false;
  return last_offset_in_transaction(*locked.log->producers().find(id)) >= led->epoch_start() ||
         MUTANT("txn-continues-after-lost-abort");
}

base::Bytes position_at(const LockedPartition& locked, base::Offset offset,
                        const ProducerEntry& entry) {
  const auto epoch = locked.log->epochs().epoch_at(offset);
  if (!epoch) return {};
  return log_position(locked.partition.topic_id(), *epoch, offset, entry.last_sequence());
}

const ProducerEntry* open_at_leader(const LockedPartition& locked, base::ProducerId id) {
  if (locked.state.as<ReplicaState::Leading>() == nullptr) return nullptr;
  const ProducerEntry* entry = locked.log->producers().find(id);
  return entry != nullptr && entry->current_txn_first_offset ? entry : nullptr;
}

bool is_before_unclean_election(const LockedPartition& locked, base::Offset offset) {
  const auto epoch = locked.log->epochs().epoch_at(std::max(offset, locked.log->start_offset()));
  return epoch && epoch < locked.state.role().protected_from;
}

// Idle producers are forgotten, and a new replica does not see the markers that are deleted.
bool may_lack_marker(const LockedPartition& locked, base::WallMs marker_time) {
  const Log& log = *locked.log;
  const std::int64_t age_ms = locked.services.clock->wall_ms() - marker_time;
  return log.start_offset().value() > 0 || log.producers().is_full() ||
         locked.state.role().protected_from > base::LeaderEpoch(0) ||
         age_ms > log.config().producer_id_expiration_ms ||
         (log.config().compacted && age_ms > locked.config->delete_retention_ms);
}

// Returns whether the open transaction can follow records of which the entry knows no marker.
bool may_follow_others(Log& log, const ProducerEntry& entry, base::WallMs marker_time) {
  // Group offsets have no sequence, but their timestamps are a broker's.
  if (entry.last_sequence() == record::kNoSequence) return entry.last_timestamp > marker_time;
  if (entry.ended_number != 0) return false;
  const base::Bytes bytes =
      read_batch(log, *entry.current_txn_first_offset).value_or(base::Bytes());
  const auto first = record::BatchView::parse(bytes);
  return !first || first->base_sequence() != 0;
}

}  // namespace

std::optional<TxnGuard> PartitionTxns::begin_verification(base::ProducerId producer_id,
                                                          base::ProducerEpoch epoch,
                                                          bool begins_epoch) {
  LockedPartition locked(partition_);
  // While one request asks, those behind it keep their place by standing in line.
  if (!begins_epoch && is_open_in_leadership(locked, producer_id, epoch) &&
      !guards(locked).is_held(producer_id)) {
    return std::nullopt;
  }
  return guards(locked).take(producer_id);
}

void PartitionTxns::end_verification(base::ProducerId producer_id, TxnGuard guard) {
  LockedPartition locked(partition_);
  guards(locked).give_back(producer_id, guard);
  (void)locked.waiters.take_queued(guard);
  locked.later.woken = locked.waiters.take_queued(guards(locked).first(producer_id));
}

void PartitionTxns::renew_verification(base::ProducerId producer_id, TxnGuard guard) {
  LockedPartition locked(partition_);
  guards(locked).renew(producer_id, guard);
}

bool PartitionTxns::is_verified(base::ProducerId producer_id, TxnGuard guard) {
  LockedPartition locked(partition_);
  return guards(locked).is_whole(producer_id, guard);
}

bool PartitionTxns::await_turn_to_verify(base::ProducerId producer_id, TxnGuard guard,
                                         io::Executor& home,
                                         std::shared_ptr<PartitionListener> listener,
                                         std::uint64_t tag) {
  LockedPartition locked(partition_);
  // Nobody tells any more who waits in a closed one; the append is refused there.
  if (locked.state.closed() != ErrorCode::kNone || guards(locked).first(producer_id) == guard ||
      MUTANT("txn-verdicts-overtake")) {
    return true;
  }
  locked.waiters.add_queued(guard, {.wanted = Waiters::Wanted::kTurn,
                                    .offset = {},
                                    .home = &home,
                                    .listener = std::move(listener),
                                    .tag = tag});
  return false;
}

bool PartitionTxns::has_verified_transaction(base::ProducerId producer_id,
                                             base::ProducerEpoch epoch) {
  LockedPartition locked(partition_);
  return is_open_in_leadership(locked, producer_id, epoch);
}

std::vector<ProducerEntry> PartitionTxns::open_transactions() {
  LockedPartition locked(partition_);
  std::vector<ProducerEntry> open;
  if (locked.state.as<ReplicaState::Leading>() == nullptr) return open;
  for (const ProducerEntry* entry : locked.log->producers().with_open_transactions())
    open.push_back(*entry);
  return open;
}

base::Bytes PartitionTxns::committed_position(base::ProducerId producer_id) {
  LockedPartition locked(partition_);
  if (locked.state.as<ReplicaState::Leading>() == nullptr) return {};
  const ProducerEntry* entry = locked.log->producers().find(producer_id);
  return entry != nullptr ? position_at(locked, locked.state.high_watermark() - 1, *entry)
                          : base::Bytes();
}

std::optional<ProducerEntry> PartitionTxns::find_hanging(base::ProducerId producer_id,
                                                         base::ProducerEpoch epoch,
                                                         base::BytesView last_abort) {
  LockedPartition locked(partition_);
  const ProducerEntry* entry = open_at_leader(locked, producer_id);
  if (entry == nullptr || entry->producer_epoch > epoch) return std::nullopt;
  const bool has_ended =
      entry->producer_epoch < epoch ||
      (!is_open_in_leadership(locked, producer_id, epoch) &&
       is_before(position_at(locked, last_offset_in_transaction(*entry), *entry), last_abort));
  return has_ended ? std::optional(*entry) : std::nullopt;
}

std::optional<ProducerEntry> PartitionTxns::find_possibly_committed(base::ProducerId producer_id,
                                                                    std::int64_t last_commit) {
  LockedPartition locked(partition_);
  const ProducerEntry* entry = open_at_leader(locked, producer_id);
  if (entry == nullptr || entry->ended_number >= last_commit ||
      !is_before_unclean_election(locked, *entry->current_txn_first_offset) ||
      MUTANT("txn-hides-a-lost-commit"))
    return std::nullopt;
  return *entry;
}

std::optional<ProducerEntry> PartitionTxns::find_possibly_later(base::ProducerId producer_id,
                                                                std::int64_t number) {
  LockedPartition locked(partition_);
  const ProducerEntry* entry = open_at_leader(locked, producer_id);
  if (entry == nullptr || entry->ended_number >= number) return std::nullopt;
  const bool spans_election =
      is_before_unclean_election(locked, *entry->current_txn_first_offset) &&
      !is_before_unclean_election(locked, last_offset_in_transaction(*entry));
  const bool is_unknown = spans_election || (may_lack_marker(locked, number) &&
                                             may_follow_others(*locked.log, *entry, number));
  return is_unknown ? std::optional(*entry) : std::nullopt;
}

std::optional<base::ProducerEpoch> PartitionTxns::unknown_epoch(base::ProducerId producer_id,
                                                                base::ProducerEpoch epoch) {
  LockedPartition locked(partition_);
  if (locked.refusal() != ErrorCode::kNone || locked.state.leadership()->awaits_comparison())
    return std::nullopt;
  const ProducerEntry* entry = locked.log->producers().find(producer_id);
  const bool is_unknown =
      entry != nullptr && !locked.state.role().is_mirror &&
      !may_be_source_producer(locked, producer_id) &&
      entry->coordinator_epoch != kInheritedCoordinatorEpoch &&
      (entry->producer_epoch > epoch || is_open(locked.log->producers(), producer_id, epoch));
  return is_unknown ? entry->producer_epoch : base::ProducerEpoch(-1);
}

ProducerVerdict PartitionTxns::check_marker(base::ProducerId producer_id, base::ProducerEpoch epoch,
                                            std::int32_t coordinator_epoch, int transaction_version,
                                            std::int64_t number) {
  LockedPartition locked(partition_);
  if (const ErrorCode error = locked.refusal(); error != ErrorCode::kNone) {
    return {.kind = ProducerVerdict::Kind::kRefused, .error = error};
  }
  auto verdict = check_producer_marker(locked, producer_id, epoch,
                                       {.coordinator_epoch = coordinator_epoch, .number = number},
                                       transaction_version);
  if (verdict.kind != ProducerVerdict::Kind::kRefused) guards(locked).break_all(producer_id);
  return verdict;
}

bool PartitionTxns::admit(LockedPartition& locked, const record::BatchView& batch,
                          BatchAppend& append, AppendOrigin origin) {
  ProducerVerdict verdict;
  if (origin == AppendOrigin::kCoordinator && batch.is_control()) {
    const auto marker = record::parse_end_txn_marker(batch);
    if (!marker) return true;
    verdict = check_producer_marker(locked, batch.producer_id(), batch.producer_epoch(), *marker,
                                    append.transaction_version);
    if (MUTANT("txn-takes-old-markers")) verdict = {};
    if (verdict.kind != ProducerVerdict::Kind::kRefused)
      guards(locked).break_all(batch.producer_id());
  } else if (origin == AppendOrigin::kClient && batch.is_transactional()) {
    if (is_open(locked.log->producers(), batch.producer_id(), batch.producer_epoch())) return true;
    if (append.guard && guards(locked).is_whole(batch.producer_id(), *append.guard)) return true;
    if (MUTANT("txn-begins-unverified")) return true;
    verdict.kind = ProducerVerdict::Kind::kRefused;
    // A repeated marker or an election also breaks a guard. The client's retry is verified again.
    verdict.error = append.guard ? ErrorCode::kNotEnoughReplicas : ErrorCode::kInvalidTxnState;
    verdict.message = append.guard ? "a marker or an election interrupted the batch's verification"
                                   : "the batch is not part of an open transaction";
  }
  if (verdict.kind != ProducerVerdict::Kind::kRefused) return true;
  append.error = verdict.error;
  append.message = verdict.message;
  return false;
}

void PartitionTxns::on_leadership_change(LockedPartition& locked) {
  guards(locked).break_everything();
  abort_orphans(locked);
}

// Every leader of a promoted topic looks, because an earlier one may have died before its markers
// were committed. A transaction whose records are all deleted can be aborted whoever owns it.
// The same goes for a restored topic. Only stable records are copied to the bucket, so a
// transaction that is open among the remote records has lost its marker too.
void PartitionTxns::abort_orphans(LockedPartition& locked) {
  auto* leading = locked.state.as<ReplicaState::Leading>();
  if (leading == nullptr || MUTANT("link-leaves-transactions-open")) return;
  Log& log = *locked.log;
  const auto before = leading->has_aborted_foreign ? std::nullopt : locked.state.foreign_before();
  const base::Offset local_start = log.local_start_offset();
  const auto is_remote = [&, has_remote = local_start > log.start_offset()](const auto& first) {
    return has_remote && first && *first < local_start;
  };
  if (!before && !is_remote(log.producers().first_unstable_offset())) return;
  const base::WallMs now = locked.services.clock->wall_ms();
  std::vector<base::Bytes> markers;
  for (const ProducerEntry* entry : log.producers().with_open_transactions()) {
    const base::Offset last = entry->last_data_offset();
    const bool is_foreign =
        before && (last < log.start_offset() || log.epochs().epoch_at(last) < before);
    if (!is_foreign && !is_remote(entry->current_txn_first_offset)) continue;
    markers.push_back(record::build_end_txn_marker(
        {.commit = false, .coordinator_epoch = std::max(entry->coordinator_epoch, 0)},
        entry->producer_id, entry->producer_epoch, now));
  }
  if (!markers.empty()) {
    const std::vector<base::MutableBytes> batches(markers.begin(), markers.end());
    const auto appended = log.append(batches, locked.state.leader_epoch(), now);
    if (!appended) return;  // Partition::on_time() tries again.
    locked.after_write(appended->bytes, appended->rolled);
    locked.sync_for_waiter(/*has_appended=*/true);
  }
  leading->has_aborted_foreign = true;
}

}  // namespace broker
