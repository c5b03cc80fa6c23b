// Reads partitions for one consumer, from the local log or from the bucket, without blocking.
// Fetch, share partitions and dead letters each own one, on their reactor. It allocates nothing
// until it meets a remote offset.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition/partition.h"

namespace broker::tier {

class RemoteReader;
class RemoteWait;

// Pages may leave the page cache again before they are read, and some file systems never say that
// they have them. After so many warm-ups in a row, a read blocks instead.
inline constexpr std::uint32_t kWarmUpsMax = 4;

class TieredReader {
 public:
  enum class Outcome : std::uint8_t {
    kAnswered,  // The answer is what a log with all records would give. It may be `cold`.
    kWaiting,   // The records have to come from the bucket, and `retry` will run.
    kFailed,    // The answer has a storage error, and failure() names the cause.
  };

  // `remote` is null without a bucket. `retry` runs on `home` while the reader exists, never within
  // one of its calls, and possibly more often than needed. It may destroy the reader.
  TieredReader(RemoteReader* remote, io::Executor& home, std::function<void()> retry)
      : remote_(remote), home_(home), retry_(std::move(retry)) {}
  TieredReader(const TieredReader&) = delete;
  TieredReader& operator=(const TieredReader&) = delete;

  // It sets the request's `may_block`.
  Outcome read(Partition& partition, ReadRequest& request, ReadAnswer& answer) {
    request.may_block = may_block();
    answer = partition.read(request);
    return answer.remote ? read_remote(partition, request, answer) : Outcome::kAnswered;
  }
  const std::string& failure() const { return failure_; }
  // Returns how long a request that has nothing else should wait for the bucket.
  std::chrono::milliseconds remote_wait_max() const;
  // The owner passes on so many bytes of this answer. Reads are repeated, so they count nothing.
  void note_used(const ReadAnswer& answer, std::uint64_t size) const {
    if (answer.remote) count_remote(size);
  }

  // Brings the slices into the page cache, and then runs `done` even if the reader is gone.
  void warm_up(std::vector<io::FileSlice> slices, io::Executor::Work done);
  // The owner has found what it needed in the page cache.
  void note_warm() { warm_ups_ = 0; }
  bool may_block() const { return warm_ups_ >= kWarmUpsMax; }

 private:
  Outcome read_remote(Partition& partition, const ReadRequest& request, ReadAnswer& answer);
  void count_remote(std::uint64_t size) const;

  RemoteReader* const remote_;
  io::Executor& home_;
  const std::function<void()> retry_;
  std::shared_ptr<RemoteWait> wait_;
  std::string failure_;
  std::uint32_t warm_ups_ = 0;
};

}  // namespace broker::tier
