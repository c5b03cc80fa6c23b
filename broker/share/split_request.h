// One request while its parts run as Operations, one on each reactor that has some of its share
// partitions. Most requests have one part. The parts own it together, and any thread may use it.
//
// The parts divide one allowance, and the first that finds records ends the wait of all. Their
// locks start when the writes of all are committed.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <vector>

#include "broker/share/core/joint_reading.h"
#include "broker/share/request.h"
#include "common/base/mutex.h"
#include "common/io/executor.h"

namespace broker::share {

class Operation;

class SplitRequest {
 public:
  struct Part {
    io::Executor* home = nullptr;
    std::vector<std::size_t> items;  // These are indexes into the request's items.
    std::weak_ptr<Operation> operation;
  };

  // Returns an operation for each part, which the caller must start at the part's home. `done` runs
  // on `back` once all of them have finished.
  static std::vector<std::shared_ptr<Operation>> split(Request request, std::vector<Part> parts,
                                                       io::Executor& back, Done done);
  SplitRequest(const Request& request, std::vector<Part> parts, io::Executor& back, Done done);

  // The caller has gone, so the request stops waiting and its records become available again.
  void cancel();
  bool is_cancelled() const { return is_cancelled_; }

  // Returns the result of `use(JointReading&)`, which runs under the lock.
  template <class Use>
  auto with_reading(Use use) {
    const base::Lock lock(mutex_);
    return use(reading_);
  }
  // The other parts look again if the phase is new.
  void reach(std::size_t part, JointReading::Phase phase);
  // Each part calls this once, when it reads no more and its writes have ended.
  void settle(std::size_t part);
  bool is_settled() const { return unsettled_count_ == 0; }
  void finish(std::size_t part, Answer answer);

 private:
  void resume_all_but(std::size_t part) const;

  std::vector<Part> parts_;  // They do not change after split().
  io::Executor& back_;
  std::atomic<bool> is_cancelled_{false};
  std::atomic<std::size_t> unsettled_count_;
  base::Mutex mutex_;
  JointReading reading_ MOLDAU_GUARDED_BY(mutex_);
  std::size_t unfinished_count_ MOLDAU_GUARDED_BY(mutex_);
  Answer answer_ MOLDAU_GUARDED_BY(mutex_);
  Done done_ MOLDAU_GUARDED_BY(mutex_);
};

}  // namespace broker::share
