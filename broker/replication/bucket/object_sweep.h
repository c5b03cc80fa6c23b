// Deletes the objects that have carried records to followers. None is the only copy of anything, so
// their age alone decides, whichever broker wrote them. A broker sweeps once after its start, for
// those that a crash has left, and then for as long as it uploads or finds any.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "common/base/diag.h"
#include "common/io/clock.h"
#include "common/io/object_store.h"
#include "common/io/task.h"

namespace broker::transport {

struct SweepContext {
  io::ObjectStore& store;
  io::Executor& home;
  const io::Clock& clock;
  base::Diag& diag;
  std::string prefix;
  std::function<bool()> may_write;  // The cluster owns the prefix.
  std::function<std::uint64_t()> upload_count;
};

// It runs until its scope is cancelled.
io::Task<void> sweep_objects(SweepContext context);

}  // namespace broker::transport
