// What goes into and comes out of Partition::append() and Partition::read(). Values; bytes that are
// viewed belong to the caller, offsets are exclusive ends where they are called so.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/log/log.h"
#include "broker/producer/txn_guards.h"
#include "broker/replica/divergence.h"
#include "broker/replica/recopy.h"
#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/wire/error_code.h"

namespace broker {

// Clients do not retry after this error, and show its message.
inline constexpr wire::ErrorCode kMirrorIsReadOnly = wire::ErrorCode::kPolicyViolation;

// One batch to append: bytes of one validated record batch; base offset and leader epoch are
// written into it. The results are filled by append().
struct BatchAppend {
  base::MutableBytes batch;
  bool acks_all = false;          // refused unless min.insync.replicas are in sync
  bool acks_none = false;         // The producer gets no response.
  base::Bytes rewritten;          // what `batch` views when the batch was recompressed
  std::optional<TxnGuard> guard;  // of a batch that may begin a transaction here
  int transaction_version = 0;    // of an end-of-transaction marker
  // A producer that is not known here begins with sequence 0: else what came before was refused,
  // and comes again (transactions of version 2).
  bool begins_at_zero = false;
  bool follows_refused = false;  // An earlier batch of its producer was refused and comes again.
  wire::ErrorCode error = wire::ErrorCode::kNone;
  std::string message;  // for people, when error is set
  base::Offset base_offset{-1};
  base::Offset end_offset{-1};        // to wait for with await_committed()
  base::WallMs log_append_time = -1;  // -1 with CreateTime
  base::Offset log_start{-1};
};

struct ReadRequest {
  // A follower reads up to the log's end. With `is_progress`, `from` is what it holds.
  struct Follower {
    base::BrokerId id;
    base::BrokerEpoch epoch;
    base::Instant now;
    base::Offset log_start{-1};  // where its own log begins; -1: it does not say
    bool is_progress = false;
    bool has_gap = false;
    bool awaits_uploads = false;                   // It replicates through the bucket.
    std::int64_t throttled_bytes_max = INT64_MAX;  // if it is throttled: what may be sent to it
    std::optional<CopyTerms> terms;                // Followers of earlier releases show none.
    EpochEnd epoch_end{base::LeaderEpoch(-1), base::Offset(-1)};  // See FollowState.
  };
  base::Offset from;
  std::uint32_t bytes_max = 0;
  bool at_least_one_batch = false;  // even if it is larger than bytes_max
  bool read_committed = false;
  bool may_block = false;                         // only away from a reactor
  bool any_replica = false;                       // a consumer that may read from a follower
  std::span<const base::BrokerId> nearby;         // replicas in the consumer's rack, if it has one
  std::optional<base::LeaderEpoch> leader_epoch;  // as the client believes it to be
  std::optional<base::LeaderEpoch> last_fetched_epoch;  // asks for divergence to be found
  std::optional<Follower> follower;                     // none: a consumer
};

struct ReadAnswer {
  wire::ErrorCode error = wire::ErrorCode::kNone;
  base::Offset high_watermark{-1};
  base::Offset last_stable{-1};
  base::Offset log_start{-1};
  base::Offset local_start{-1};
  base::Offset log_end{-1};
  std::uint64_t truncation_count = 0;  // See Log::truncations().
  std::optional<base::Offset> copied;  // the bucket has the records below it
  // Set instead of `slice` for a consumer at the leader: only the bucket has what it may read next.
  bool remote = false;
  std::optional<LogSlice> slice;  // none when there is nothing to read
  // Set instead of `slice` when the place must be brought into the page cache first.
  std::optional<io::FileSlice> cold;
  std::vector<AbortedTxn> aborted;
  // Set when the client's last fetched epoch ends before `from` here.
  std::optional<EpochStart> diverging;  // `start` is that epoch's end
  // This comes with OFFSET_OUT_OF_RANGE for a follower that must copy the log again.
  std::optional<CopyTerms> recopy;
  // Set instead of `slice`: this follower in the consumer's rack has what it asks for (KIP-392).
  std::optional<base::BrokerId> read_there;
  bool throttled = false;   // what this follower copies counts against the leader's throttle
  bool held_back = false;   // so that nothing was read
  bool is_in_sync = false;  // The follower has reported its progress, and is in the ISR.
};

// What Partition::bounds() returns.
struct ReplicaBounds {
  base::Offset start, visible, last_stable, durable, end;
  base::LeaderEpoch leader_epoch;
  std::uint64_t size_bytes = 0;
  bool is_leader = false;
  base::BrokerId leader{-1};
  base::Offset epoch_start{0};         // of this leadership: its records begin here
  base::Offset leader_watermark{0};    // as the leader told it last; 0 when leading
  base::Offset local_start{0};         // only the bucket has the records from `start` to here
  std::optional<base::Offset> copied;  // the bucket has the records below; unset while unknown
  bool is_resyncing = false;           // See PartitionRole.
  bool awaits_comparison = false;      // See Leadership.
};

}  // namespace broker
