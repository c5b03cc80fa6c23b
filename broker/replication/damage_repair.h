// Finds the damaged batches of a log, and overwrites them in place with the same batches of another
// replica. The log stays in service meanwhile. Only bytes that were wrong change, so a crash at any
// moment leaves the log at most as damaged as it was, and its indexes right.
//
//   scan ──damaged──▶ offer, offer ... ──repaired──▶ scan ──▶ ... ──▶ done
//                       └──▶ the next replica; restore, then skip, when none is left
//
// Only one thread may use an object at a time. scan(), offer() and restore() block.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "broker/log/compaction/cleaning.h"
#include "broker/log/recovery/scrubber.h"
#include "broker/replication/batch_restore.h"
#include "common/base/bytes.h"

namespace broker {

class DamageRepair {
 public:
  // The repair covers the segments that hold offsets in [from, until).
  DamageRepair(std::shared_ptr<CleanableLog> log, base::Offset from, base::Offset until);

  enum class Scan : std::uint8_t { kMore, kDamaged, kDone };
  // Reads about `bytes` more. An error does not mean that records are damaged.
  io::IoResult<Scan> scan(std::uint64_t bytes);

  // The following methods apply after scan() has returned kDamaged. why() names the file and the
  // position in it.
  const std::string& why() const { return why_; }
  // Begins the offer of another replica.
  void begin_offer();
  // Returns the offset at which the replica's next records must begin.
  base::Offset wanted() const { return wanted_; }
  enum class Outcome : std::uint8_t {
    kRepaired,    // the repair is durable
    kNeedsMore,   // the replica must offer more, from wanted()
    kDamagedToo,  // the replica has damage at the same place
    kDiffers,     // its batches do not fill the place exactly, as after another compaction
    kChanged,     // the segment was compacted, truncated or removed meanwhile: scan again
    kReframed,    // restore() left it damaged, but readers find the next batch
  };
  // An error means that a sync failed.
  io::IoResult<Outcome> offer(base::BytesView records);
  // Repairs the batch from its own bytes if that is possible (batch_restore.h). Otherwise, with
  // `may_reframe`, it writes the intact batches that replicas offered for the beginning of the
  // damage, or replaces a header that does not lead to the next batch. An error means that a sync
  // failed.
  io::IoResult<Outcome> restore(bool may_reframe);
  // Notes that no replica has the batch intact (known_damage.h), if its header can be parsed and
  // its checksum is wrong. This blocks.
  io::IoResult<void> note_as_lost();
  // Leaves this damage as it is.
  void skip();

 private:
  Scan found(BatchFault fault, base::Offset log_start);
  bool continues_at(base::Offset offset) const;
  bool prefix_fits(const DamageExtent& extent) const;
  io::IoResult<Outcome> reframe(const DamagedRange& range, const DamageExtent& extent);
  io::IoResult<Outcome> overwrite();

  const std::shared_ptr<CleanableLog> log_;
  base::Offset next_;  // the segments before it were read
  const base::Offset until_;
  SegmentView view_;
  std::shared_ptr<io::File> file_;
  EpochCache epochs_;
  BatchCursor cursor_;

  std::string why_;
  std::optional<BatchBoundary> fault_end_;
  bool is_out_of_order_ = false;
  BatchBoundary damage_start_;  // where the damage begins
  base::Bytes offered_;
  base::Offset wanted_{0};
  bool is_compacted_ = false;
  base::Bytes prefix_;  // the longest offer that did not fill the place
  base::Offset prefix_end_{0};
};

}  // namespace broker
