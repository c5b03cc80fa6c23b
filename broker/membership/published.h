// An immutable value that all threads read often and that is replaced rarely, such as the metadata
// image. Any thread may use it. Once a thread has seen a value, no thread gets an earlier one.
//
// With one atomic<shared_ptr>, all readers would write to the same lock and reference count. Here
// each thread has its own, so readers share only a version number, which they do not write.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "common/base/mutex.h"

namespace broker {

template <class Value>
class Published {
 public:
  using Pointer = std::shared_ptr<const Value>;

  explicit Published(Pointer first) : value_(std::move(first)) {}

  Pointer load() const {
    Slot& slot = slots_[thread_number() % kSlotCount];
    const base::Lock lock(slot.mutex);
    if (slot.version != version_.load()) {
      const base::Lock value_lock(mutex_);
      // The alias has a reference count of its own.
      slot.value = Pointer(std::make_shared<Reference>(value_), value_.get());
      slot.version = version_.load();
    }
    return slot.value;
  }

  // The former value ends with its last reader, even if some threads never read again.
  void store(Pointer next) {
    {
      const base::Lock lock(mutex_);
      value_.swap(next);
      ++version_;
    }
    for (Slot& slot : slots_) {
      Pointer former;  // It is destroyed outside the lock.
      const base::Lock lock(slot.mutex);
      former.swap(slot.value);
      slot.version = 0;
    }
  }

 private:
  static constexpr std::size_t kCacheLineBytes = 64;
  // Further threads share the slots.
  static constexpr std::size_t kSlotCount = 64;

  struct alignas(kCacheLineBytes) Reference {
    Pointer value;
  };
  struct alignas(kCacheLineBytes) Slot {
    base::Mutex mutex;
    std::uint64_t version MOLDAU_GUARDED_BY(mutex) = 0;
    Pointer value MOLDAU_GUARDED_BY(mutex);
  };

  static std::size_t thread_number() {
    static std::atomic<std::size_t> count{0};
    thread_local const std::size_t kNumber = count++;
    return kNumber;
  }

  mutable std::array<Slot, kSlotCount> slots_;
  mutable base::Mutex mutex_;
  Pointer value_ MOLDAU_GUARDED_BY(mutex_);
  std::atomic<std::uint64_t> version_{1};  // It changes only under `mutex_`.
};

}  // namespace broker
