// Counts the live bytes of operator new on each thread, for tests of memory use. It replaces the
// global operators, so one source of a program includes it. ThreadSanitizer has its own.
#pragma once

#include <cstddef>
#include <cstdlib>
#include <new>

namespace wire::heap {

inline constinit thread_local std::size_t live_bytes = 0;
inline constinit thread_local std::size_t peak_bytes = 0;

// The size is stored before the block; 16 bytes keep its alignment.
inline constexpr std::size_t kPrefix = 16;

[[gnu::noinline]] inline void* counted_new(std::size_t size) {
  void* block = std::malloc(size + kPrefix);
  if (block == nullptr) std::abort();
  *static_cast<std::size_t*>(block) = size;
  live_bytes += size;
  peak_bytes = live_bytes > peak_bytes ? live_bytes : peak_bytes;
  return static_cast<std::byte*>(block) + kPrefix;
}

[[gnu::noinline]] inline void counted_delete(void* place) {
  if (place == nullptr) return;
  void* block = static_cast<std::byte*>(place) - kPrefix;
  live_bytes -= *static_cast<std::size_t*>(block);
  std::free(block);
}

// Returns the peak of live bytes during `work`, beyond what was live before it.
template <class Work>
std::size_t peak_of(Work work) {
  const std::size_t before = live_bytes;
  peak_bytes = live_bytes;
  work();
  return peak_bytes - before;
}

}  // namespace wire::heap

void* operator new(std::size_t size) { return wire::heap::counted_new(size); }
void* operator new[](std::size_t size) { return wire::heap::counted_new(size); }
void* operator new(std::size_t size, const std::nothrow_t&) noexcept {
  return wire::heap::counted_new(size);
}
void* operator new[](std::size_t size, const std::nothrow_t&) noexcept {
  return wire::heap::counted_new(size);
}
void operator delete(void* place) noexcept { wire::heap::counted_delete(place); }
void operator delete[](void* place) noexcept { wire::heap::counted_delete(place); }
void operator delete(void* place, std::size_t) noexcept { wire::heap::counted_delete(place); }
void operator delete[](void* place, std::size_t) noexcept { wire::heap::counted_delete(place); }
