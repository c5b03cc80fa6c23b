#include "broker/tier/read/remote_wait.h"

#include <algorithm>
#include <utility>

namespace broker::tier {

RemoteWait::RemoteWait(io::Executor& home, std::function<void()> retry)
    : home_(home), retry_(std::move(retry)), timer_([this] {
        const auto self = shared_from_this();
        self->retry_();
      }) {}

void RemoteWait::retry_at(base::Instant time) {
  if (!timer_.is_set() || time < timer_.deadline()) home_.timers().set(timer_, time);
}

void RemoteWaiters::add(RemoteWait& wait) {
  std::erase_if(entries_, [](const Entry& entry) { return entry.wait.expired(); });
  if (std::ranges::find(entries_, &wait, &Entry::identity) != entries_.end()) return;
  entries_.push_back({.home = &wait.home(), .identity = &wait, .wait = wait.weak_from_this()});
}

// A wait is locked only on its own executor, because its timer must be destroyed there.
void RemoteWaiters::wake() {
  for (Entry& entry : std::exchange(entries_, {})) {
    entry.home->post([weak = std::move(entry.wait)] {
      if (const auto wait = weak.lock()) wait->retry_();
    });
  }
}

}  // namespace broker::tier
