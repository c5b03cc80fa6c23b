// The values with which a Partition is given its role, and with which it copies another log. Bytes
// that are viewed belong to the caller.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "broker/replica/divergence.h"
#include "broker/replica/role.h"
#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/time.h"

namespace broker {

struct LogBase;

// The state of a leader that may lack records of the bucket, and so does not lead yet.
struct ManifestWait {
  std::optional<PartitionRole> role;   // It takes this role afterwards. Unset: it does not wait.
  std::optional<base::Instant> until;  // It then leads without a manifest.
  bool is_wanted = false;              // A client was refused.
  // In these epochs it last ended a wait, and last continued behind the records of a manifest.
  std::optional<base::LeaderEpoch> ended_in;
  std::optional<base::LeaderEpoch> continued_in;
};

// Where a follower goes on.
struct FollowState {
  bool following = false;
  bool throttled = false;  // what it copies counts against the follower's throttle
  bool full = false;       // its disk is full: it fetches only to learn the log start offset
  bool repairing = false;  // repair() is at work: what follows but the leader is not known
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
  // The leader has the fetch offset only in the bucket. repair() then needs the leader's
  // `log_base`.
  bool moved_to_tier = false;
  std::shared_ptr<const LogBase> log_base;
};
struct Followed {
  enum class Kind : std::uint8_t {
    kAppended,         // up to `end`
    kNothing,          // nothing new; high watermark and start were taken
    kStale,            // the role is another one by now: ask follow_state()
    kNeedsTruncation,  // the logs have parted: call repair() with the same answer
    kRepaired,         // by repair(): ask follow_state() and fetch from there
    kFailed,           // `why`; records that must not be appended, or the disk. Back off
    kInvalid,          // `why`; only from take_from_source(), whose kFailed is about the disk
  };
  Kind kind = Kind::kNothing;
  base::Offset end{-1};
  std::string why;
  std::uint64_t bytes = 0;  // that take_from_source() has appended
};

}  // namespace broker
