// Finds the limits of a process in the files of Linux control groups, v1 and v2. It is pure: the
// caller reads the files. Whatever is missing or cannot be parsed counts as no limit.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace host {

// Each is the lowest limit of the process's cgroup and of those ancestors that are visible.
struct CgroupLimits {
  std::optional<std::uint64_t> cpu_count;  // This is the quota, rounded up to whole CPUs.
  std::optional<std::uint64_t> memory_bytes;
  friend bool operator==(const CgroupLimits&, const CgroupLimits&) = default;
};

// Returns an empty text for a file that cannot be read.
using ReadText = std::function<std::string(const std::string& path)>;

// It starts from /proc/self/cgroup and /proc/self/mountinfo.
CgroupLimits cgroup_limits(const ReadText& read);

}  // namespace host
