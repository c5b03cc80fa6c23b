// Configures jemalloc in the programs that link it.
#pragma once

#include <cstddef>

namespace host {

extern "C" [[gnu::weak]] int mallctl(const char*, void*, std::size_t*, void*, std::size_t);

// Without this, the memory that a burst has freed stays with the process until the next burst.
inline void return_memory_when_idle() {
  bool on = true;
  if (mallctl != nullptr) mallctl("background_thread", nullptr, nullptr, &on, sizeof on);
}

}  // namespace host
