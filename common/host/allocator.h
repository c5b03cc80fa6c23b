// Configures jemalloc in the programs that link it.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <initializer_list>

namespace host {

extern "C" [[gnu::weak]] int mallctl(const char*, void*, std::size_t*, void*, std::size_t);

// Without this, the memory that a burst has freed stays with the process until the next burst.
inline void return_memory_when_idle() {
  bool on = true;
  if (mallctl != nullptr) mallctl("background_thread", nullptr, nullptr, &on, sizeof on);
}

// Freed memory otherwise stays with its arena for ten seconds, in which the peaks of several
// threads add up. Call it before those threads start, because each takes an arena when it first
// allocates.
inline void return_memory_at_once() {
  if (mallctl == nullptr) return;
  ssize_t decay_ms = 0;
  for (const char* name : {"arenas.dirty_decay_ms", "arena.0.dirty_decay_ms"})
    mallctl(name, nullptr, nullptr, &decay_ms, sizeof decay_ms);
}

}  // namespace host
