// Searches a partition by time, in the bucket and in the local log. It lives on one reactor. While
// it waits for the bucket, the partition owns it and tells it if the leadership ends.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>

#include "broker/log/offset_lookup.h"
#include "broker/partition/partition.h"
#include "broker/tier/read/remote_wait.h"
#include "common/wire/error_code.h"

namespace broker::tier {

class RemoteReader;

class OffsetSearch final : public PartitionListener,
                           public std::enable_shared_from_this<OffsetSearch> {
 public:
  struct Query {
    // It finds the first record at or after this time. Without one, it finds the first record that
    // has the largest timestamp.
    std::optional<base::WallMs> timestamp;
    base::Offset end;        // Only the records below it count.
    base::Instant deadline;  // After it, the search no longer reads the bucket.
  };
  using Result = std::expected<std::optional<TimestampedOffset>, wire::Error>;
  using Done = std::move_only_function<void(Result)>;

  // `reader` is null on a broker without a bucket. `done` runs on `home`, never within this call.
  static void start(RemoteReader* reader, io::Executor& home, std::shared_ptr<Partition> partition,
                    Query query, Done done);
  // Use start() instead.
  OffsetSearch(RemoteReader* reader, io::Executor& home, std::shared_ptr<Partition> partition,
               Query query, Done done);

  void on_partition_event(std::uint64_t tag, wire::ErrorCode error) override;

 private:
  using Found = io::IoResult<std::optional<TimestampedOffset>>;

  void advance();
  bool search_remote(const Partition::Bounds& bounds);
  void search_local();
  void run_blocking(std::move_only_function<Found()> search,
                    void (OffsetSearch::*then)(std::optional<TimestampedOffset>));
  void on_remote_result(std::optional<TimestampedOffset> found);
  void on_local_result(std::optional<TimestampedOffset> found);
  void on_missing(const Missing& missing);
  void finish(Result result);

  RemoteReader* const reader_;
  io::Executor& home_;
  const std::shared_ptr<Partition> partition_;
  const Query query_;
  Done done_;
  std::shared_ptr<RemoteWait> wait_;
  bool is_blocking_ = false;
  bool is_listening_ = false;
  std::uint32_t warm_ups_ = 0;
  base::Offset next_{0};  // The remote records below it have been searched.
  // A search for the largest timestamp looks for this one in the bucket, and has found that record.
  std::optional<base::WallMs> largest_;
  std::optional<TimestampedOffset> best_remote_;
};

}  // namespace broker::tier
