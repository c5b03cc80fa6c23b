#include "broker/hosting/stray_replicas.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "broker/log/text_lines.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

constexpr std::string_view kStraySince = LogDirectory::kStraySince;
constexpr std::string_view kStrayEnd = "-stray";
constexpr std::size_t kTopicIdSize = 22;
constexpr std::size_t kStraysNamedMax = 10;

std::uint64_t size_of_files_in(io::Disk& disk, const std::string& folder) {
  std::uint64_t size = 0;
  for (const auto& entry : disk.list(folder).value_or(std::vector<io::DirectoryEntry>())) {
    if (entry.is_directory) continue;
    const auto file = disk.open(folder + "/" + entry.name, io::OpenMode::kRead);
    if (file) size += (*file)->size().value_or(0);
  }
  return size;
}

}  // namespace

std::optional<StrayName> StrayName::parse(std::string_view name) {
  if (!name.ends_with(kStrayEnd)) return std::nullopt;
  name.remove_suffix(kStrayEnd.size());
  const std::size_t dot = name.rfind('.');
  if (dot == std::string_view::npos) return std::nullopt;
  std::string_view tail = name.substr(dot + 1);
  if (tail.size() <= kTopicIdSize) return std::nullopt;
  const auto id = base::Uuid::parse(std::string(tail.substr(0, kTopicIdSize)));
  tail.remove_prefix(kTopicIdSize);
  const auto partition = PartitionName::parse(name.substr(0, dot));
  if (!id || !partition || !tail.starts_with(kStraySince)) return std::nullopt;
  const auto since = parse_number<base::WallMs>(tail.substr(kStraySince.size()));
  if (!since || *since < 0) return std::nullopt;
  return StrayName{.key = {*id, partition->partition}, .since = *since};
}

void StrayReplicas::set_aside(const std::function<bool(const ReplicaKey&)>& keeps,
                              base::WallMs now) {
  if (MUTANT("hosting-keeps-strays")) return;
  for (const auto& directory : directories_.all()) {
    const auto found = directory->partitions();
    if (!found) directory->health().fail(found.error());
    if (directory->failed()) continue;
    for (const auto& [name, topic_id] : *found) {
      if (!topic_id || keeps({*topic_id, name.partition})) continue;
      const auto moved = directory->set_aside(
          name, *topic_id,
          "this replica was moved or deleted while the broker was down; it is set aside as a stray "
          "and removed after moldau.stray.retention.ms",
          std::string(kStraySince) + std::to_string(now));
      if (moved) {
        --directory->partition_count();
        continue;
      }
      diag_.error("log", "a stray replica could not be set aside; the next start tries again",
                  {{"partition", name.to_string()}, {"error", moved.error().what}});
    }
  }
}

bool StrayReplicas::is_due(const StrayName& stray, const meta::Image& image,
                           base::WallMs now) const {
  if (retention_ms_ < 0 || now - stray.since < retention_ms_) return false;
  const meta::Partition* partition = find_replica_state(stray.key, image);
  return partition == nullptr || partition->leader != meta::kNoBroker;
}

void StrayReplicas::expire(const meta::Image& image, base::WallMs now) {
  std::int32_t left = 0;
  for (const auto& directory : directories_.all()) {
    if (directory->failed()) continue;
    const auto entries = disk_.list(directory->path());
    if (!entries) continue;
    for (const io::DirectoryEntry& entry : *entries) {
      const auto stray = StrayName::parse(entry.name);
      if (!stray || !entry.is_directory) continue;
      const std::string path = directory->path() + "/" + entry.name;
      if (is_due(*stray, image, now) && disk_.remove_all(path)) {
        diag_.info("log", "a stray replica was removed", {{"directory", path}});
      } else {
        ++left;
      }
    }
  }
  count_ = left;
}

void StrayReplicas::report_on_full_disks() {
  for (const auto& directory : directories_.all()) {
    if (!directory->health().full() || directory->failed()) {
      reported_.erase(directory->id());
    } else if (reported_.insert(directory->id()).second) {
      report(*directory);
    }
  }
}

void StrayReplicas::report(const LogDirectory& directory) const {
  const auto entries = disk_.list(directory.path());
  if (!entries) return;
  std::vector<std::pair<std::uint64_t, std::string>> strays;
  std::uint64_t total = 0;
  for (const io::DirectoryEntry& entry : *entries) {
    if (!entry.is_directory || !entry.name.ends_with(kStrayEnd)) continue;
    const std::string path = directory.path() + "/" + entry.name;
    total += strays.emplace_back(size_of_files_in(disk_, path), path).first;
  }
  if (strays.empty()) return;
  diag_.warn("log",
             "a full disk holds stray replicas, which retention does not delete; to free their "
             "space, move or delete the directories whose names end in -stray",
             {{"directory", directory.path()},
              {"strays", std::to_string(strays.size())},
              {"bytes", std::to_string(total)}});
  std::ranges::sort(strays, std::greater());
  for (const auto& [size, path] : strays | std::views::take(kStraysNamedMax)) {
    diag_.warn("log", "a stray replica takes space on a full disk",
               {{"directory", path}, {"bytes", std::to_string(size)}});
  }
}

}  // namespace broker
