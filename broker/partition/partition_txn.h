// The part of a partition that knows transactions: which batch may begin one, and which marker may
// end one. Any reactor may call it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "broker/partition/append_and_read.h"
#include "broker/partition/waiters.h"
#include "broker/producer/txn_guards.h"

namespace broker {

class LockedPartition;
class Partition;

class PartitionTxns {
 public:
  explicit PartitionTxns(Partition& partition) : partition_(partition) {}

  // Nothing if has_verified_transaction() holds for the producer: append. Otherwise the request
  // waits in the producer's line with this guard, until end_verification(). At the front it asks
  // the coordinator, unless an earlier request has opened the transaction; its batch carries the
  // guard. An epoch's first batch always asks, because the epoch may have been given out twice.
  std::optional<TxnGuard> begin_verification(base::ProducerId producer_id,
                                             base::ProducerEpoch epoch, bool begins_epoch = false);
  void end_verification(base::ProducerId producer_id, TxnGuard guard);
  // Makes the guard whole again: before the coordinator is asked again.
  void renew_verification(base::ProducerId producer_id, TxnGuard guard);
  // No marker has come since the guard was taken or renewed.
  bool is_verified(base::ProducerId producer_id, TxnGuard guard);
  // Tells `listener` when nobody is left who came earlier, at once (returning true, without a
  // call) when nobody is. An error: the partition is led in another epoch, or closed.
  bool await_turn_to_verify(base::ProducerId producer_id, TxnGuard guard, io::Executor& home,
                            std::shared_ptr<PartitionListener> listener, std::uint64_t tag);
  // A transaction of the producer is open here in this epoch, and this leader has written to it.
  bool has_verified_transaction(base::ProducerId producer_id, base::ProducerEpoch epoch);
  // Returns the producers with an open transaction, or none in a follower or a mirror.
  std::vector<ProducerEntry> open_transactions();
  // Returns the log_position() of the last committed record, or nothing unless it leads.
  base::Bytes committed_position(base::ProducerId producer_id);
  // Returns the producer's entry if its open transaction has lost its marker. The coordinator has
  // ended all transactions before `epoch`, and all before the position `last_abort`.
  std::optional<ProducerEntry> find_hanging(base::ProducerId producer_id, base::ProducerEpoch epoch,
                                            base::BytesView last_abort);
  // Returns the producer's entry if its open transaction may have lost a commit marker in an
  // unclean election. `last_commit` is the number of the producer's last commit in any partition.
  std::optional<ProducerEntry> find_possibly_committed(base::ProducerId producer_id,
                                                       std::int64_t last_commit);
  // Returns the producer's entry if its open transaction may have records from after the
  // transaction `number`, although check_marker() knows of no marker in between.
  std::optional<ProducerEntry> find_possibly_later(base::ProducerId producer_id,
                                                   std::int64_t number);
  // The coordinator has `epoch`, and expects no open transaction here. Returns the partition's
  // epoch if that is later or has one, and otherwise -1. Returns nothing unless this is a serving
  // leader.
  std::optional<base::ProducerEpoch> unknown_epoch(base::ProducerId producer_id,
                                                   base::ProducerEpoch epoch);
  // May such a marker be appended? If so, guards are broken: what asks now asks too late.
  ProducerVerdict check_marker(base::ProducerId producer_id, base::ProducerEpoch epoch,
                               std::int32_t coordinator_epoch, int transaction_version,
                               std::int64_t number);

  // Returns whether the batch may be appended, and otherwise sets its error.
  bool admit(LockedPartition& locked, const record::BatchView& batch, BatchAppend& append,
             AppendOrigin origin);
  void on_leadership_change(LockedPartition& locked);
  // A leader aborts the open transactions that no coordinator of this cluster will end.
  static void abort_orphans(LockedPartition& locked);

 private:
  // The argument proves that the partition's lock is held.
  TxnGuards& guards(const LockedPartition& /*locked*/) { return guards_; }

  Partition& partition_;
  TxnGuards guards_;
};

}  // namespace broker
