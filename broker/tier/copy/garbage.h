// Deletes objects a grace after they have left a manifest, so that reads under way can finish. It
// lives on the home executor and keeps nothing across a restart: the cleanup of orphans finds what
// it forgets.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "broker/tier/backup/ownership.h"
#include "broker/tier/copy/manifest_table.h"
#include "common/base/backoff.h"
#include "common/io/object_store.h"
#include "common/io/task_scope.h"

namespace broker::tier {

class Garbage {
 public:
  Garbage(io::ObjectStore& store, io::Executor& home, const Ownership& ownership, CopyStats& stats)
      : store_(store), home_(home), ownership_(ownership), stats_(stats) {}

  void add(std::vector<std::string> keys, base::Duration grace);
  void forget() { waiting_.resize(deleting_count_); }
  // Deletes what is due. After a failure it calls `failed`, and a later call tries again.
  void collect(std::function<void(const std::string& why)> failed);

 private:
  io::ObjectStore& store_;
  io::Executor& home_;
  const Ownership& ownership_;
  CopyStats& stats_;
  std::deque<std::pair<base::Instant, std::string>> waiting_;  // with the time when each is due
  std::size_t deleting_count_ = 0;  // A request for so many of the first keys is under way.
  base::Backoff backoff_{std::chrono::seconds(1), std::chrono::minutes(1)};
  base::Instant retry_at_ = base::Instant::min();
  io::TaskScope scope_;
};

}  // namespace broker::tier
