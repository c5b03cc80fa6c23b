// Tells whether this broker may change the objects under the configured prefix. It may for as long
// as it has recently confirmed that its cluster owns the prefix. Backups owns it and keeps it
// current. docs/internals/ownership.md has the protocol.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/mutex.h"
#include "common/base/time.h"
#include "common/io/clock.h"

namespace broker::tier {

class Ownership {
 public:
  enum class ReadBack : std::uint8_t { kUntried, kWorks, kDenied };

  explicit Ownership(const io::Clock& clock) : clock_(clock) {}

  // Any thread may call the functions up to problem().

  // Ask this before each request that writes or deletes. It turns false by itself when the
  // confirmation is not renewed. GuardedStore gets the lease for the request.
  bool may_write() const { return clock_.now() < until_.load(); }
  // Returns whether the configured bucket and prefix are the ones that the cluster has written to.
  bool may_read() const { return may_read_; }
  // Returns whether the cluster reads a prefix that another cluster may be writing to.
  bool is_read_only() const { return is_read_only_; }
  // Returns whether the last attempt to confirm the ownership has ended with a failed request.
  bool is_bucket_failing() const { return is_bucket_failing_; }
  // Returns whether the broker has read back what it wrote, so that local copies may be freed.
  bool may_free() const { return read_back_ == ReadBack::kWorks; }
  bool is_read_denied() const { return read_back_ == ReadBack::kDenied; }
  // Returns whether total retention and deletions wait, because the bucket has or may have a newer
  // state than the cluster.
  bool holds_deletions() const { return holds_deletions_; }
  // Returns the cluster's generation under the prefix, or 0 before it has one.
  std::int64_t generation() const { return generation_; }
  // Returns why may_write() is false, or an empty text if it is true.
  std::string problem() const {
    if (may_write()) return {};
    const base::Lock lock(mutex_);
    return problem_;
  }

  // The others are for the home executor.

  // `listener` runs whenever may_write() turns true.
  void on_granted(std::function<void()> listener) { listeners_.push_back(std::move(listener)); }

  // The cluster's objects are under the configured prefix, and have this generation.
  void locate(std::int64_t generation) {
    generation_ = generation;
    may_read_ = true;
  }
  // The cluster's objects are elsewhere, or it has none yet.
  void dislocate() {
    until_ = base::Instant::min();
    may_read_ = false;
    generation_ = 0;
  }
  void set_read_only(bool is_read_only) { is_read_only_ = is_read_only; }
  void set_bucket_failing(bool is_failing) { is_bucket_failing_ = is_failing; }
  void hold_deletions(bool holds) { holds_deletions_ = holds; }
  void set_read_back(ReadBack read_back) { read_back_ = read_back; }
  void grant(base::Instant until) {
    const bool was_granted = may_write();
    explain(kUnconfirmed);
    until_ = until;
    if (was_granted || !may_write()) return;
    for (const auto& listener : listeners_) listener();
  }
  void shorten(base::Instant until) { until_ = std::min(until_.load(), until); }
  void revoke(std::string why) {
    explain(std::move(why));
    until_ = base::Instant::min();
  }
  // Sets what problem() returns once the present confirmation has run out.
  void explain(std::string why) {
    const base::Lock lock(mutex_);
    problem_ = std::move(why);
  }

 private:
  static constexpr const char* kUnconfirmed =
      "The broker has not been able to confirm lately that its cluster owns the bucket's prefix.";

  const io::Clock& clock_;
  std::atomic<base::Instant> until_{base::Instant::min()};
  std::atomic<bool> may_read_{false};
  std::atomic<bool> is_read_only_{false};
  std::atomic<bool> is_bucket_failing_{false};
  std::atomic<bool> holds_deletions_{false};
  std::atomic<ReadBack> read_back_{ReadBack::kWorks};
  std::atomic<std::int64_t> generation_{0};
  std::vector<std::function<void()>> listeners_;
  mutable base::Mutex mutex_;
  std::string problem_ MOLDAU_GUARDED_BY(mutex_) = kUnconfirmed;
};

}  // namespace broker::tier
