// The state of one share partition at its leader: which records from the start offset on are
// available, held, or finished. Every change applies at once and is never rolled back. The owner
// writes the changes to the share coordinator, and responds when they are stored.
//
//   Available ──acquire()──▶ Acquired, unsent ──deliver()──▶ Acquired ──accept──▶ Acknowledged
//       ▲ ▲                        │                            │ │
//       │ └───────withdraw()───────┘                            │ └─reject, or the last delivery
//       └───release, expired lock, end of the session───────────┘   fails──▶ Archiving ▶ Archived
//
// An acquisition is stored as Available with its delivery count, so that the count outlives this
// leader. The lock is stored with it only if the holder has no session.
// docs/internals/share-groups.md has the reasons.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "broker/share/core/acknowledgement.h"
#include "broker/share/core/range_list.h"
#include "broker/share/core/stats.h"
#include "broker/share_state/requests.h"
#include "common/config/share_group_config.h"
#include "common/wire/error_code.h"

namespace broker::share {

using ConfigPtr = std::shared_ptr<const config::ShareGroupConfig>;

// What a request asks for besides its offsets.
struct Terms {
  Now now;
  base::Duration lock{};
  std::int32_t delay_ms = 0;  // It applies to kReleaseWithDelay.
  ReasonPtr reason;           // It applies to kRejectWithReason, and may be null.
};

class Window {
 public:
  // Continues from `stored`, which must have a start. The counters outlive the window.
  Window(const share_state::State& stored, ConfigPtr config, Stats& stats, Dropped& dropped,
         Now now);

  const RangeList& ranges() const { return ranges_; }
  base::Offset start() const { return ranges_.start(); }
  base::Offset end() const { return ranges_.end(); }
  const config::ShareGroupConfig& config() const { return *config_; }
  // Returns how many records count toward share.partition.max.record.locks.
  std::int64_t used() const;
  // A full window only redelivers.
  bool is_full() const { return used() >= config_->record_locks_max; }
  // Returns the lowest offset that may be acquired, if the log has it.
  std::optional<base::Offset> next_offset() const;
  // Does the same for the offsets from `from` on. The window never leaves out new records.
  std::optional<base::Offset> next_offset_from(base::Offset from) const;
  // Returns the lowest unfinished offset that its producer does not delay, or the end.
  base::Offset oldest_offset() const;
  // Returns how many offsets remove_below() has archived, also under earlier leaders.
  std::int64_t removed_count() const { return removed_count_; }
  // Returns when the latest lock of the holder ends, or nothing if it has no lock.
  std::optional<base::Instant> last_lock_end(const Holder& holder) const;

  void configure(ConfigPtr config, Now now);
  // Ends the locks and delays that are due.
  void advance(Now now);

  // ---- delivering
  // `records` come from a Selection on the present state, so they must be available. They have no
  // lock until deliver().
  void acquire(const HolderPtr& holder, std::span<const Acquired> records, const Terms& terms);
  // The response with these records leaves now.
  void deliver(const Holder& holder, std::span<const Acquired> records, const Terms& terms);
  // The response does not leave, so the next acquisition of these records has the same count.
  void withdraw(const Holder& holder, std::span<const Acquired> records);

  // ---- acknowledging
  // Applies all acknowledgements, which have passed check_form(), or none. A holder without a
  // session may repeat an acceptance or a rejection.
  wire::Error acknowledge(const Holder& holder, std::span<const Acknowledgement> acknowledgements,
                          const Terms& terms);
  // Releases what was delivered to the holder, without a delay.
  void release_all(const Holder& holder);

  // ---- following the log
  // Archives the available records in `spans`, where the log has nothing to deliver.
  void skip(std::span<const Span> spans);
  // Archives and counts the available records that retention or DeleteRecords has removed.
  void remove_below(base::Offset log_start);
  // `records` come from a Selection on the present state.
  void defer(std::span<const Deferred> records, Now now);
  // The log has lost the records from `end` on, and others will get their offsets.
  void truncate(base::Offset end);

  // ---- storing
  bool has_changes() const;
  // Returns an error if a bug has left the window in a state that must not be stored.
  wire::Error check_invariants() const;
  // Returns a write with the changes, but without a key and epochs. Only one may be under way.
  share_state::Request begin_write();
  // After a failure, the next write has the whole state.
  void end_write(bool is_stored);
  // Makes the next write store the start, as after a reset that chose it.
  void store_start() { written_start_.reset(); }
  // Takes the deliveries that never left out of the counts, and makes the next write store that.
  // Otherwise only this window knows of them.
  void store_sent_counts();

  // ---- dead letters
  // Returns the Archiving ranges whose state is stored, so that they may be copied.
  std::vector<Range> due_dead_letters() const;
  void archive_dead_letters(Span span);

 private:
  static wire::Error about_offset(wire::ErrorCode code, base::Offset offset, std::string_view what);
  void restore(const share_state::StateBatch& batch, Now now);
  wire::Error check(const Holder& holder, Span span, AcknowledgeType type) const;
  void apply(Range& range, AcknowledgeType type, const Terms& terms);
  void store_lock(Range& range, Now now, base::Duration duration) const;
  // Without `delay_ms`, the group's redelivery delay applies.
  void release(Range& range, Now now, std::optional<std::int32_t> delay_ms);
  // Returns the number of offsets that were available.
  std::int64_t archive_available(Span span);
  // Shortens the delays that producers have asked for, if their limit has been lowered.
  void limit_first_delays();
  void give_up_exhausted();
  void give_up(Range& range, bool is_rejected);

  RangeList ranges_;
  ConfigPtr config_;
  Stats& stats_;
  Dropped& dropped_;
  std::int64_t removed_count_ = 0;
  std::optional<base::Offset> written_start_;
  // The stored state has lost offsets or counts that are too high, which no merge would remove.
  bool must_replace_ = false;
  bool is_replacing_ = false;
};

}  // namespace broker::share
