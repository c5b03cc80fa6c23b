#include "common/host/resources.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <thread>

#include "common/host/cgroup.h"

namespace host {

Resources usable_resources() {
  const CgroupLimits limits = cgroup_limits([](const std::string& path) {
    std::ostringstream text;
    text << std::ifstream(path).rdbuf();
    return text.str();
  });
  cpu_set_t allowed;
  // The call fails on a machine with more CPUs than the set can hold.
  const std::uint64_t cpu_count = sched_getaffinity(0, sizeof allowed, &allowed) == 0
                                      ? static_cast<unsigned>(CPU_COUNT(&allowed))
                                      : std::max(1U, std::thread::hardware_concurrency());
  const auto physical = static_cast<std::uint64_t>(sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE));
  return {.cpu_count = std::min(cpu_count, limits.cpu_count.value_or(cpu_count)),
          .memory_bytes = std::min(physical, limits.memory_bytes.value_or(physical))};
}

}  // namespace host
