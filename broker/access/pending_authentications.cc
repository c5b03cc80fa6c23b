#include "broker/access/pending_authentications.h"

#include <utility>

namespace broker {

PendingAuthentications::Place PendingAuthentications::add(std::function<void()> evict) {
  if (entries_.size() >= entries_max_) std::exchange(entries_.front().evict, nullptr)();
  return entries_.insert(entries_.end(), {.evict = std::move(evict)});
}

void PendingAuthentications::remove(Place place) {
  bytes_ -= place->bytes;
  entries_.erase(place);
}

bool PendingAuthentications::hold(Place place, std::size_t bytes) {
  bytes_ -= std::exchange(place->bytes, 0);
  if (bytes <= kUncountedBytes) return true;
  if (bytes_ + bytes > kBytesMax) return false;
  place->bytes = bytes;
  bytes_ += bytes;
  return true;
}

bool PasswordChecks::run(io::Executor& executor, io::Executor::Work work, io::Executor::Work done) {
  {
    const base::Lock lock(mutex_);
    if (waiting_.size() >= kWaitingMax) return false;
    waiting_.push_back({.executor = &executor, .work = std::move(work), .done = std::move(done)});
  }
  start_next(0);
  return true;
}

void PasswordChecks::start_next(int finished_count) {
  Check next;
  {
    const base::Lock lock(mutex_);
    running_ -= finished_count;
    if (waiting_.empty() || running_ == kRunningMax) return;
    ++running_;
    next = std::move(waiting_.front());
    waiting_.pop_front();
  }
  next.executor->blocking(std::move(next.work), [this, done = std::move(next.done)]() mutable {
    done();
    start_next(1);
  });
}

}  // namespace broker
