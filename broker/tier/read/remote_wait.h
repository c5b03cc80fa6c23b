// How a reader of remote offsets learns that it should try again. The reader owns its RemoteWait
// and uses it on one executor. The caches hold it weakly, so dropping it ends the wait.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "common/base/timer_wheel.h"
#include "common/io/executor.h"

namespace broker::tier {

// Says why something from the bucket is not here. In every case the reader's wait fires later.
struct Missing {
  // This is empty while a download is under way or the bucket is unavailable. Otherwise it names a
  // failure that is likely to last, such as a damaged object.
  std::string failure;
};
template <class T>
using Remote = std::expected<T, Missing>;

class RemoteWait final : public std::enable_shared_from_this<RemoteWait> {
 public:
  // `retry` runs on `home`, never within a call of the reader, and possibly more often than needed.
  RemoteWait(io::Executor& home, std::function<void()> retry);

  io::Executor& home() const { return home_; }
  // Fires at this time or earlier.
  void retry_at(base::Instant time);

 private:
  friend class RemoteWaiters;

  io::Executor& home_;
  const std::function<void()> retry_;
  base::Timer timer_;
};

// Those who wait for one download. The lock of its cache guards it.
class RemoteWaiters {
 public:
  void add(RemoteWait& wait);
  // Fires and forgets every wait. Any thread may call this.
  void wake();

 private:
  struct Entry {
    io::Executor* home;
    const RemoteWait* identity;
    std::weak_ptr<RemoteWait> wait;
  };
  std::vector<Entry> entries_;
};

}  // namespace broker::tier
