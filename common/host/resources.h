// The CPUs and the memory that this process may use, by its affinity, its cgroups and the machine.
// Any thread may ask, unless it has changed its own affinity.
#pragma once

#include <cstddef>
#include <cstdint>

namespace host {

struct Resources {
  std::size_t cpu_count = 1;
  std::uint64_t memory_bytes = 0;
};

Resources usable_resources();

}  // namespace host
