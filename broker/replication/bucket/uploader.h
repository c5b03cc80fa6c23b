// The leader's side of replication through the bucket (docs/internals/bucket-replication.md). Fetch
// asks it how the records that it has read for a follower should travel. At every interval it
// uploads what those partitions have appended, and then wakes the fetches that wait.
//
// No fetch waits for longer than one interval and one timeout: if an upload fails or is late, all
// bytes go directly until a probe succeeds. It lives on the home executor.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition/append_and_read.h"
#include "broker/replication/bucket/bypass.h"
#include "broker/replication/bucket/paying_rate.h"
#include "broker/replication/bucket/upload_table.h"
#include "common/base/diag.h"
#include "common/base/histogram.h"
#include "common/base/mutex.h"
#include "common/base/random.h"
#include "common/base/timer_wheel.h"
#include "common/io/clock.h"
#include "common/io/object_store.h"
#include "common/io/task_scope.h"

namespace broker::transport {

class Uploader {
 public:
  struct Options {
    std::string prefix;
    base::Duration interval{};
    base::Duration timeout{};
    std::int64_t bytes_per_second_min = 0;
    // Reads a partition as a follower does, but acknowledges nothing.
    std::function<ReadAnswer(const PartitionKey& partition, ReadRequest request)> read;
  };
  // The first four outlive it.
  Uploader(io::ObjectStore& store, io::Executor& home, const io::Clock& clock, base::Diag& diag,
           base::Random random, Options options);

  // Any thread may call the functions up to upload_count().

  Delivery deliver(const Demand& demand);
  std::uint64_t version() const;
  // Posts `wake` to `executor` once the version is another one than `seen`.
  void await_version(std::uint64_t seen, io::Executor& executor, io::Executor::Work wake);
  // A response carries these bytes, or their ranges.
  void note_sent(Route route, std::uint64_t size);
  std::uint64_t sent_bytes(Route route) const;
  std::uint64_t upload_count() const { return upload_count_.value(); }

  // Everything goes directly from now on. `done` runs when the followers have had the time to catch
  // up, so that handing over the partitions cuts off no records that are on their way.
  void shut_down(io::Executor::Work done);
  void stop();

 private:
  struct Piece {
    UploadTable::Cursor cursor;
    LogSlice slice;
  };
  struct Object {
    base::Uuid id;
    base::Instant begun_at{};
    std::vector<Piece> pieces;
    std::uint64_t size = 0;
    std::shared_ptr<std::vector<std::uint32_t>> checksums;  // The store's threads fill it.
    bool is_uploaded = false;
  };

  Route open_route(base::Instant now) MOLDAU_REQUIRES(mutex_);
  void forget_all() MOLDAU_REQUIRES(mutex_);
  void wake_fetches() MOLDAU_REQUIRES(mutex_);
  void run_round();
  void collect(const UploadTable::Cursor& cursor, std::vector<Piece>& pieces);
  ReadAnswer read(const UploadTable::Cursor& cursor, base::Offset from, std::uint64_t bytes_max);
  void add_split(const UploadTable::Cursor& cursor, LogSlice slice, std::vector<Piece>& pieces);
  void upload(Object object);
  void on_uploaded(const base::Uuid& id, const io::ObjectResult<void>& result);
  void publish(const Object& object) MOLDAU_REQUIRES(mutex_);
  void fail(const std::string& why);
  io::Task<void> probe();

  io::ObjectStore& store_;
  io::Executor& home_;
  const io::Clock& clock_;
  base::Diag& diag_;
  base::Random random_;
  const Options options_;

  mutable base::Mutex mutex_;
  UploadTable table_ MOLDAU_GUARDED_BY(mutex_);
  PayingRate rate_ MOLDAU_GUARDED_BY(mutex_);
  Bypass bypass_ MOLDAU_GUARDED_BY(mutex_);
  bool has_rounds_ MOLDAU_GUARDED_BY(mutex_) = false;
  bool is_shutting_down_ MOLDAU_GUARDED_BY(mutex_) = false;
  std::vector<std::pair<io::Executor*, io::Executor::Work>> waiting_ MOLDAU_GUARDED_BY(mutex_);
  std::array<std::uint64_t, kRouteLabels.size()> sent_bytes_ MOLDAU_GUARDED_BY(mutex_){};

  base::Counter upload_count_;
  std::deque<Object> uploading_;  // They are published in this order.
  std::uint64_t probe_size_ = 1;
  base::Timer round_timer_{[this] { run_round(); }};
  base::Timer timeout_timer_;
  io::Executor::Work on_shut_down_;
  base::Timer shutdown_timer_{[this] { std::exchange(on_shut_down_, nullptr)(); }};
  io::TaskScope scope_;
};

}  // namespace broker::transport
