#include "broker/access/pending_logins.h"

#include <utility>

namespace broker {

PendingLogins::Place PendingLogins::add(std::function<void()> give_way) {
  if (entries_.size() >= most_) std::exchange(entries_.front().give_way, nullptr)();
  return entries_.insert(entries_.end(), {std::move(give_way)});
}

void PendingLogins::remove(Place place) {
  bytes_ -= place->bytes;
  entries_.erase(place);
}

bool PendingLogins::hold(Place place, std::size_t bytes) {
  bytes_ -= std::exchange(place->bytes, 0);
  if (bytes <= kFreeBytes) return true;
  if (bytes_ + bytes > kBytesMax) return false;
  bytes_ += place->bytes = bytes;
  return true;
}

bool PasswordChecks::run(io::Executor& executor, io::Executor::Work work, io::Executor::Work done) {
  {
    const base::Lock lock(mutex_);
    if (waiting_.size() >= kWaitingMax) return false;
    waiting_.push_back({&executor, std::move(work), std::move(done)});
  }
  go_on(0);
  return true;
}

void PasswordChecks::go_on(int ended) {
  Check next;
  {
    const base::Lock lock(mutex_);
    running_ -= ended;
    if (waiting_.empty() || running_ == kRunningMax) return;
    ++running_;
    next = std::move(waiting_.front());
    waiting_.pop_front();
  }
  next.executor->blocking(std::move(next.work), [this, done = std::move(next.done)]() mutable {
    done();
    go_on(1);
  });
}

}  // namespace broker
