// A partition as the loop that copies it from its leader sees it: PartitionFollower in a broker, a
// player by hand in tests. Bytes that are viewed belong to the caller.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/log/segments/gap.h"
#include "broker/partition/waiters.h"
#include "broker/replica/truncation.h"
#include "common/base/bytes.h"

namespace broker {

// Where a follower goes on.
struct FollowState {
  bool following = false;
  bool throttled = false;        // what it copies counts against the follower's throttle
  bool full = false;             // its disk is full: it fetches only to learn the log start offset
  bool wants_one_batch = false;  // It only compares the epochs, and will not append the answer.
  bool has_gap = false;          // It has lost a segment, and so is not in sync.
  base::BrokerId leader{-1};
  base::LeaderEpoch leader_epoch;
  // The end of what this replica holds: durably under moldau.durability=fsync. Behind `end`, it
  // is worth an await_flushed(end) before the next fetch.
  base::Offset fetch_offset{0};
  std::optional<base::LeaderEpoch> last_fetched_epoch;  // of the record before fetch_offset
  base::Offset end{0};
  base::Offset log_start{0};      // as the leader may be told: a crash does not lower it
  bool start_is_pending = false;  // a later one is being made durable
  base::Offset high_watermark{0};
  CopyTerms terms;
  // This says where a leader epoch ends in this log. While the follower compares records below its
  // end, it is the last epoch, and the leader checks it instead of `end`. Before the follower
  // truncates, it is the leader's last epoch.
  EpochEnd epoch_end{base::LeaderEpoch(-1), base::Offset(-1)};
};

// What a leader answered to a fetch.
struct LeaderAnswer {
  base::LeaderEpoch leader_epoch;  // in which it was asked (current_leader_epoch)
  base::Offset fetch_offset{-1};   // from where: what agrees up to there
  base::BytesView records;
  base::Offset high_watermark{-1};
  base::Offset log_start{-1};
  std::optional<EpochEnd> diverging;
  bool out_of_range = false;               // OFFSET_OUT_OF_RANGE: start over at log_start
  std::optional<base::Offset> damaged_at;  // this batch is taken although its checksum is wrong
  std::optional<base::Offset> copied;      // the bucket has the leader's records below it
  bool moved_to_tier = false;              // The leader has the fetch offset only in the bucket.
  std::optional<CopyTerms> recopy;         // The follower must copy the log again on these terms.
  std::vector<Gap> lost;                   // A link's source has these unacknowledged losses.
  std::vector<Gap> aborted;                // It has aborted these without knowing their outcome.
};
struct Followed {
  enum class Kind : std::uint8_t {
    kAppended,         // up to `end`
    kNothing,          // nothing new; high watermark and start were taken
    kStale,            // the role is another one by now: ask follow_state()
    kNeedsTruncation,  // the logs have parted: call truncate() with `truncation`
    kTruncated,        // by truncate(): ask follow_state() and fetch from there
    kFailed,           // `why`; records that must not be appended, or the disk. Back off
    kInvalid,          // `why`; only from take_from_source(), whose kFailed is about the disk
  };
  Kind kind = Kind::kNothing;
  base::Offset end{-1};
  std::string why;
  std::uint64_t bytes = 0;  // that take_from_source() has appended
  TruncationRequest truncation;
};

class Follower {
 public:
  virtual ~Follower() = default;
  virtual std::string name() const = 0;  // for operators
  virtual FollowState follow_state() = 0;
  // Appends what the leader answered, takes over its high watermark and start.
  virtual Followed take_from_leader(const LeaderAnswer& answer) = 0;
  virtual bool await_flushed(base::Offset end, io::Executor& home,
                             std::shared_ptr<PartitionListener> listener, std::uint64_t tag) = 0;
  // Only the leader of a mirror commits what it fetches. Both functions return true if there is
  // nothing to wait for.
  virtual bool is_committed(base::Offset /*end*/) { return true; }
  virtual bool await_committed(base::Offset /*end*/, io::Executor& /*home*/,
                               const std::shared_ptr<PartitionListener>& /*listener*/,
                               std::uint64_t /*tag*/) {
    return true;
  }
  virtual void stop_waiting(const PartitionListener* listener) = 0;
  virtual void truncate(TruncationRequest request, io::Executor& home,
                        std::move_only_function<void(Followed)> done) = 0;
  // The leader answered with this error, or (kNone) the connection failed as `why` says. A replica
  // can ignore it, because the metadata tells it of a new leader.
  virtual void on_fetch_failed(wire::ErrorCode /*error*/, const std::string& /*why*/) {}
};

}  // namespace broker
