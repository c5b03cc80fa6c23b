#include "broker/partition/producers/shared_producer_ids.h"

#include <limits>

#include "broker/partition/locked_partition.h"

namespace broker {

bool may_be_source_producer(const LockedPartition& locked, base::ProducerId id) {
  const PartitionRole& role = locked.state.role();
  if (id >= role.shared_ids_end) return false;
  const ProducerEntry* entry = locked.log->producers().find(id);
  if (entry == nullptr || entry->current_txn_first_offset) return false;
  const base::Offset last = entry->last_data_offset();
  return last < locked.log->start_offset() ||
         locked.log->epochs().epoch_at(last) < role.promoted_epoch;
}

ProducerVerdict check_producer_batch(const LockedPartition& locked, const record::BatchView& batch,
                                     AppendOrigin origin) {
  using enum ProducerVerdict::Kind;
  ProducerVerdict verdict = locked.log->producers().check(batch, origin);
  if (verdict.kind == kAppend || !may_be_source_producer(locked, batch.producer_id()))
    return verdict;
  // The entry may be the producer's own after all, if its records have been deleted.
  if (verdict.kind == kDuplicate && !batch.is_transactional() &&
      verdict.duplicate.last_offset < locked.log->start_offset() &&
      verdict.duplicate.timestamp == batch.max_timestamp())
    return verdict;
  // The producer counts as unknown. After a failback, it continues with any sequence. The
  // coordinator verifies the first batch of a transaction, and so fences old epochs.
  return {.gap = !batch.is_control() && batch.base_sequence() > 0};
}

ProducerVerdict check_producer_marker(const LockedPartition& locked, base::ProducerId id,
                                      base::ProducerEpoch epoch, const record::EndTxnMarker& marker,
                                      int transaction_version) {
  if (may_be_source_producer(locked, id)) return {};
  // The entry keeps the epoch of the source's coordinator until the first marker. The producer
  // epoch and the transaction's number still fence a replaced coordinator.
  const std::int32_t coordinator_epoch = id < locked.state.role().shared_ids_end
                                             ? std::numeric_limits<std::int32_t>::max()
                                             : marker.coordinator_epoch;
  return locked.log->producers().check_marker(id, epoch, coordinator_epoch, transaction_version,
                                              marker.number);
}

}  // namespace broker
