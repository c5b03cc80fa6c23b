// Remembers which bytes of the logs that this broker leads are in which objects, and what has to be
// uploaded next. The Uploader owns it and holds a lock around every call. It does no I/O.
//
// A partition is listed only while followers keep asking for it. A range stands for bytes of one
// open file, and replaces only those very bytes in a response. Compaction writes new files, and a
// truncation or a new leader epoch drops the partition's ranges, so no follower gets stale bytes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "broker/log/log_slice.h"
#include "broker/replication/bucket/delivery.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/base/uuid.h"

namespace broker::transport {

using PartitionKey = std::pair<base::Uuid, std::int32_t>;

// The bytes of a log's files do not change while both of these stay the same.
struct LogHistory {
  base::LeaderEpoch leader_epoch;
  std::uint64_t truncation_count = 0;
  friend bool operator==(const LogHistory&, const LogHistory&) = default;
};

// The leader has read `slice` for a follower, and would send it.
struct Demand {
  PartitionKey partition;
  LogHistory history;
  base::BrokerId follower;
  base::Offset from;
  bool has_all_committed = false;  // Only such a follower begins the uploads of a partition.
  const LogSlice& slice;
  std::int64_t bytes_max = 0;  // The last range may exceed it.
  // Only objects that were published up to this version count. A response thereby has all of its
  // ranges of an object, and the follower downloads it once.
  std::uint64_t version = 0;
};

class UploadTable {
 public:
  // The uploads of a partition go on at `from`. Calls with a cursor do nothing if the partition was
  // forgotten meanwhile, even if it is listed again.
  struct Cursor {
    PartitionKey partition;
    std::uint64_t stream_id = 0;
    LogHistory history;
    base::Offset from;
  };

  // Ranges, and partitions that nobody asks for, are forgotten after `retention`.
  explicit UploadTable(base::Duration retention) : retention_(retention) {}

  Delivery deliver(const Demand& demand, base::Instant now);

  // Forgets what has expired, and returns the partitions that followers have asked for since
  // `wanted_since`. Those with the same followers are neighbours.
  std::vector<Cursor> begin_round(base::Instant now, base::Instant wanted_since);
  // Followers may use these batches from the next version on. They continue the partition's last
  // range.
  void publish(const Cursor& cursor, const LogSlice& slice, const ObjectRange& range,
               base::Instant now);
  // The uploads have reached `end`, but may not have been published yet.
  void advance(const Cursor& cursor, base::Offset end);
  // The partition goes directly until it has expired.
  void give_up(const Cursor& cursor);
  void clear() { streams_.clear(); }

  void next_version() { ++version_; }
  std::uint64_t version() const { return version_; }
  bool empty() const { return streams_.empty(); }

 private:
  struct Range {
    std::weak_ptr<const io::File> file;
    std::uint64_t file_position = 0;
    ObjectRange place;
    std::uint64_t version = 0;
    base::Instant published_at{};
  };
  struct Stream {
    std::uint64_t id = 0;
    LogHistory history;
    base::Offset published_end;
    base::Offset uploading_end;
    base::Instant wanted_at{};
    std::uint64_t follower_bits = 0;
    bool is_given_up = false;
    std::vector<Range> ranges;
  };

  Stream* find(const Cursor& cursor);
  static Delivery ranges_of(const Stream& stream, const Demand& demand);

  const base::Duration retention_;
  std::map<PartitionKey, Stream> streams_;
  std::uint64_t last_stream_id_ = 0;
  std::uint64_t version_ = 0;
};

}  // namespace broker::transport
