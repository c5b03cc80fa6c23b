#include "broker/partition/waiters.h"

#include <algorithm>
#include <utility>

namespace broker {

using wire::ErrorCode;

bool Waiters::is_satisfied(const Waiter& waiter, const Ends& ends) {
  switch (waiter.wanted) {
    case Wanted::kCommitted:
      return ends.visible >= waiter.offset;
    case Wanted::kVisible:
      return ends.visible > waiter.offset;
    case Wanted::kStable:
      return ends.stable > waiter.offset;
    case Wanted::kWritten:
      return ends.written > waiter.offset || ends.visible > waiter.watermark;
    case Wanted::kDurable:
      return ends.durable >= waiter.offset;
    case Wanted::kStart:
      return ends.start >= waiter.offset;
    case Wanted::kTurn:  // only take_queued() ends this wait
      return false;
  }
  return true;
}

void Waiters::add(Waiter waiter) {
  if (waiter.wanted != Wanted::kCommitted) return others_.push_back(std::move(waiter));
  // A new waiter nearly always goes last, but a duplicate batch may wait for a lower offset.
  const auto place = std::ranges::upper_bound(commits_, waiter.offset, {}, &Waiter::offset);
  commits_.insert(place, std::move(waiter));
}

void Waiters::take_satisfied(Woken& woken, const Ends& ends) {
  while (!commits_.empty() && is_satisfied(commits_.front(), ends)) {
    woken.push_back(std::move(commits_.front()));
    commits_.pop_front();
  }
  std::erase_if(others_, [&](Waiter& waiter) {
    if (!is_satisfied(waiter, ends)) return false;
    woken.push_back(std::move(waiter));
    return true;
  });
}

void Waiters::take(Woken& woken, ErrorCode error, bool (*which)(const Waiter&)) {
  const auto take = [&](Waiter& waiter) {
    if (!which(waiter)) return false;
    waiter.error = error;
    woken.push_back(std::move(waiter));
    return true;
  };
  std::erase_if(commits_, take);
  for (auto at = queued_.begin(); at != queued_.end();) {
    at = take(at->second) ? queued_.erase(at) : std::next(at);
  }
  std::erase_if(others_, take);
}

void Waiters::take_followers(Woken& woken) {
  take(woken, ErrorCode::kNone,
       [](const Waiter& waiter) { return waiter.wanted == Wanted::kWritten; });
}

void Waiters::forget(const PartitionListener* listener) {
  const auto is_its = [&](const Waiter& waiter) { return waiter.listener.get() == listener; };
  std::erase_if(commits_, is_its);
  std::erase_if(others_, is_its);
  std::erase_if(queued_, [&](const auto& entry) { return is_its(entry.second); });
}

bool Waiters::has_consumer() const {
  return std::ranges::any_of(others_, [](const Waiter& waiter) {
    return waiter.wanted == Wanted::kVisible || waiter.wanted == Wanted::kStable;
  });
}

Waiters::Woken Waiters::take_queued(TxnGuard guard) {
  Woken woken;
  if (auto waiter = queued_.extract(guard); !waiter.empty()) {
    woken.push_back(std::move(waiter.mapped()));
  }
  return woken;
}

void Waiters::tell(Woken woken) {
  while (!woken.empty()) {
    io::Executor* home = woken.front().home;
    Woken here;
    if (std::ranges::all_of(woken, [&](const Waiter& waiter) { return waiter.home == home; }))
      here.swap(woken);
    std::erase_if(woken, [&](Waiter& waiter) {
      if (waiter.home != home) return false;
      here.push_back(std::move(waiter));
      return true;
    });
    home->post([here = std::move(here)] {
      for (const Waiter& waiter : here) {
        waiter.listener->on_partition_event(waiter.tag, waiter.error);
      }
    });
  }
}

}  // namespace broker
