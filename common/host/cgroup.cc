#include "common/host/cgroup.h"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <vector>

#include "common/base/text.h"

namespace host {
namespace {

using Limit = std::optional<std::uint64_t>;

// Cgroup v1 shows the lack of a memory limit as a number close to 2^63.
constexpr std::uint64_t kUnlimitedMin = std::uint64_t{1} << 62U;

// "max" and "-1" mean that there is no limit.
Limit limit_in(std::string_view text) {
  text = base::trim(text);
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value > 0 && value < kUnlimitedMin ? Limit(value) : std::nullopt;
}

Limit cpus_of(Limit quota, Limit period) {
  return quota && period ? Limit((*quota + *period - 1) / *period) : std::nullopt;
}

void lower(Limit& limit, Limit to) {
  if (to && (!limit || *to < *limit)) limit = to;
}

bool lists(std::string_view list, std::string_view controller) {
  return std::ranges::count(base::split(list, ','), controller) > 0;
}

// The kernel writes spaces and backslashes in mountinfo as octal escapes, such as \040.
std::string unescaped(std::string_view field) {
  std::string path;
  for (std::size_t i = 0; i < field.size(); ++i) {
    unsigned char code = 0;
    const bool is_escape =
        field[i] == '\\' && i + 3 < field.size() &&
        std::from_chars(&field[i + 1], &field[i + 3] + 1, code, 8).ec == std::errc();
    path += is_escape ? static_cast<char>(code) : field[i];
    if (is_escape) i += 3;
  }
  return path;
}

// A line is ID:CONTROLLERS:PATH. The v2 hierarchy has no controllers there, and an empty name here.
std::optional<std::string_view> own_cgroup(std::string_view cgroups, std::string_view controller) {
  for (const std::string_view line : base::split(cgroups, '\n')) {
    const auto fields = base::split(line, ':');
    if (fields.size() < 3) continue;
    if (controller.empty() ? fields[1].empty() : lists(fields[1], controller))
      return line.substr(fields[0].size() + fields[1].size() + 2);
  }
  return std::nullopt;
}

// Returns the directories of the process's cgroup and of its ancestors, in every mount that shows
// them. A container's mount often has the container's own cgroup as its root.
std::vector<std::string> directories_of(std::string_view controller, std::string_view cgroups,
                                        std::string_view mounts) {
  std::vector<std::string> directories;
  const auto own = own_cgroup(cgroups, controller);
  if (!own) return directories;
  for (const std::string_view line : base::split(mounts, '\n')) {
    // A line is ID PARENT DEVICE ROOT MOUNT_POINT OPTIONS [TAG...] - TYPE SOURCE OPTIONS.
    const auto fields = base::split(line, ' ');
    if (fields.size() < 10) continue;
    const std::string_view type = fields[fields.size() - 3];
    if (controller.empty() ? type != "cgroup2"
                           : type != "cgroup" || !lists(fields.back(), controller))
      continue;
    const std::string root = fields[3] == "/" ? "" : unescaped(fields[3]);
    if (!(std::string(*own) + "/").starts_with(root + "/")) continue;
    const auto names = base::split(own->substr(root.size()), '/');
    // The process is outside of its cgroup namespace, so this mount does not show its cgroup.
    if (std::ranges::count(names, "..") > 0) continue;
    directories.push_back(unescaped(fields[4]));
    for (const std::string_view name : names) {
      if (!name.empty()) directories.push_back(directories.back() + "/" + std::string(name));
    }
  }
  return directories;
}

}  // namespace

CgroupLimits cgroup_limits(const ReadText& read) {
  const std::string cgroups = read("/proc/self/cgroup");
  const std::string mounts = read("/proc/self/mountinfo");
  CgroupLimits limits;
  for (const std::string& each : directories_of("", cgroups, mounts)) {
    lower(limits.memory_bytes, limit_in(read(each + "/memory.max")));
    lower(limits.memory_bytes, limit_in(read(each + "/memory.high")));
    const std::string cpu = read(each + "/cpu.max");
    if (const auto words = base::split(cpu, ' '); words.size() == 2)
      lower(limits.cpu_count, cpus_of(limit_in(words[0]), limit_in(words[1])));
  }
  for (const std::string& each : directories_of("memory", cgroups, mounts)) {
    lower(limits.memory_bytes, limit_in(read(each + "/memory.limit_in_bytes")));
    // This includes the ancestors that a container cannot see.
    constexpr std::string_view kInherited = "hierarchical_memory_limit ";
    const std::string statistics = read(each + "/memory.stat");
    for (const std::string_view line : base::split(statistics, '\n')) {
      if (line.starts_with(kInherited))
        lower(limits.memory_bytes, limit_in(line.substr(kInherited.size())));
    }
  }
  for (const std::string& each : directories_of("cpu", cgroups, mounts)) {
    lower(limits.cpu_count, cpus_of(limit_in(read(each + "/cpu.cfs_quota_us")),
                                    limit_in(read(each + "/cpu.cfs_period_us"))));
  }
  return limits;
}

}  // namespace host
