// The follower's side of replication through the bucket. It turns the ranges of one Fetch response
// into records, with one request for each object. A FetchLoop owns it and uses it on its executor.
//
// If a download fails, is late or has a wrong checksum, the loop asks its leader for the records
// themselves until a probe succeeds.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/replication/bucket/bypass.h"
#include "broker/replication/bucket/delivery.h"
#include "common/base/bytes.h"
#include "common/base/diag.h"
#include "common/base/timer_wheel.h"
#include "common/io/object_store.h"
#include "common/io/task_scope.h"

namespace broker::transport {

// All downloaders of a broker share it, on any thread.
struct Downloads {
  io::ObjectStore& store;
  const std::string prefix;
  const base::Duration timeout;
  const std::size_t bytes_max;
  std::atomic<std::size_t> held_bytes{0};
  std::atomic<std::uint64_t> count{0};
};

class Downloader {
 public:
  using Ranges = std::vector<ObjectRange>;  // of one partition
  // It gets the records of each partition, which live until it returns. They may be fewer than the
  // ranges have, or none.
  using Done = std::move_only_function<void(const std::vector<base::BytesView>& records)>;

  Downloader(std::shared_ptr<Downloads> shared, io::Executor& executor, base::Diag& diag);

  // Returns how many bytes of ranges the next Fetch asks for, which is 0 after a failure.
  std::int32_t wanted_bytes();
  bool is_busy() const { return done_ != nullptr; }
  // `done` runs in a later turn, within the timeout. It must not be busy.
  void download(std::vector<Ranges> partitions, Done done);

 private:
  // The part of an object that covers all of its ranges.
  struct Span {
    std::int64_t start = INT64_MAX;
    std::int64_t end = 0;
    std::optional<std::string> bytes;
  };

  bool plan_spans();
  void send_when_memory_is_free();
  io::GetObject request_for(const base::Uuid& id, const Span& span) const;
  void on_downloaded(const base::Uuid& id, io::ObjectResult<io::ObjectData> result);
  std::optional<std::vector<base::BytesView>> parts_of(const Ranges& ranges) const;
  void finish();
  void fail(const std::string& why);
  void end(const std::vector<base::BytesView>& records);
  io::Task<void> probe();

  const std::shared_ptr<Downloads> shared_;
  io::Executor& executor_;
  base::Diag& diag_;
  Bypass bypass_;
  std::optional<io::GetObject> probe_request_;
  std::vector<Ranges> partitions_;
  std::map<base::Uuid, Span> spans_;
  std::shared_ptr<void> memory_;  // It returns the bytes of the spans to `held_bytes`.
  Done done_;
  std::uint64_t round_ = 0;
  base::Timer timeout_timer_;
  base::Timer memory_timer_{[this] { send_when_memory_is_free(); }};
  io::TaskScope scope_;
};

}  // namespace broker::transport
