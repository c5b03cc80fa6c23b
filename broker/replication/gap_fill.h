// Writes one segment for the beginning of a gap (broker/log/segments/gap.h), and puts it into the
// log, which stays in service. The segment has either the records of one other replica, or empty
// batches for offsets that no replica has. A crash leaves the gap as it was, or shorter.
// The log must know the producers at the gap (gap_producers.h).
//
// Only one thread may use an object at a time, and all functions but end() block.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "broker/log/compaction/cleaning.h"
#include "broker/replica/gap_rules.h"
#include "broker/replication/replica_read.h"

namespace broker {

class GapFill {
 public:
  GapFill(std::shared_ptr<CleanableLog> log, Gap gap, base::WallMs now);

  // Returns the offset at which the replica's next answer must begin.
  base::Offset end() const { return end_; }
  // Takes the batches of an answer, and returns whether it wants more.
  bool add(const ReplicaRead& read);
  // Puts the batches that were taken into the log. The error ECANCELED means that the log has
  // changed, and EBADMSG that the replica's records do not fit into it.
  io::IoResult<void> commit();

  // These two fill the gap up to `until` without records, instead of add() and commit().
  // The first changes nothing, and returns the transactions whose markers may be among the lost
  // records, oldest first. Other replicas know that those in `open_later` go on behind `until`.
  io::IoResult<std::vector<AbortedStart>> find_undecided(base::Offset until,
                                                         std::vector<AbortedStart> open_later);
  io::IoResult<void> give_up(base::Offset until, const std::vector<AbortedStart>& aborted,
                             base::LeaderEpoch leader_epoch);

 private:
  io::IoResult<void> begin();
  io::IoResult<bool> add_batches(const ReplicaRead& read);
  io::IoResult<void> check(const record::BatchView& batch, base::Offset high_watermark) const;
  void append(base::BytesView bytes);
  void append_empty(base::Offset until, bool is_lost);
  io::IoResult<void> write_buffer();
  io::IoResult<void> index_later_aborts();
  io::IoResult<void> swap_in();
  base::LeaderEpoch epoch_at_end() const;
  bool has_open_transaction() const;
  bool is_open() const;

  const std::shared_ptr<CleanableLog> log_;
  const Gap gap_;
  const base::WallMs now_;

  // begin() takes these from the log.
  std::shared_ptr<Segment> lost_;
  const LogServices* services_ = nullptr;
  LogConfig config_;
  EpochCache epochs_;
  CompactionMarks marks_;
  std::uint64_t truncations_ = 0;
  bool has_earlier_records_ = false;
  base::WallMs timestamp_ = 0;  // Empty batches get it, so that they expire with their neighbours.

  base::Offset end_;
  ProducerStates producers_{{}};  // This is their state at `end_`.
  std::optional<Compacted> source_;
  base::Offset told_removed_end_;
  std::shared_ptr<SegmentSwap> swap_;  // It is null until the first batch.
  std::shared_ptr<io::File> file_;
  base::Bytes buffer_;  // These bytes end the segment, and are not written yet.
  io::IoResult<bool> added_ = false;
};

}  // namespace broker
