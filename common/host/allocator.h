// What a node asks of jemalloc, where it is linked.
#pragma once

#include <cstddef>

namespace host {

extern "C" [[gnu::weak]] int mallctl(const char*, void*, std::size_t*, void*, std::size_t);

// Else what a burst has freed stays with the process until the next one.
inline void return_memory_when_idle() {
  bool on = true;
  if (mallctl != nullptr) mallctl("background_thread", nullptr, nullptr, &on, sizeof on);
}

}  // namespace host
