// bench_manifest FOLDER DAYS: gives the manifest in FOLDER/manifest, which has no pages yet, the
// entries that a slow partition gets in so many days with the default configs, and writes its pages
// beside it. It prints the name of the last indexes. `./dev bench tiered` measures the memory that
// they take, because it cannot wait a year.
#include "broker/tier/core/manifest.h"

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <string>

#include "broker/tier/core/manifest_edits.h"
#include "broker/tier/core/merge.h"
#include "common/config/tier_config.h"

namespace {

namespace tier = broker::tier;

bool write_file(const std::string& path, const std::string& bytes) {
  std::ofstream file(path, std::ios::binary);
  return static_cast<bool>(file << bytes << std::flush);
}

bool grow(tier::Manifest& manifest, std::int64_t days, const std::string& folder) {
  constexpr base::WallMs kDayMs = 86'400'000;
  constexpr base::WallMs kUploadIntervalMs = 900'000;
  const config::TierConfig defaults = config::TierConfig::from_settings({}).value();
  std::uint32_t id_count = 0;
  const auto next_id = [&] { return tier::stamped_id(manifest.name, id_count++ << 16U); };
  tier::RemoteSegment segment = manifest.tail.back();
  segment.size = 900'000;  // The partition gets 1 kB a second.
  base::Offset merge_from = manifest.end;
  for (base::WallMs now = manifest.written_ms - (days * kDayMs); now < manifest.written_ms;
       now += kUploadIntervalMs) {
    manifest.tail.reserve(tier::kPageEntries + 1);  // Each append would copy it otherwise.
    segment.start = manifest.end;
    segment.end = manifest.end + 900;
    segment.id = next_id();
    segment.max_timestamp = segment.copied_ms = now;
    if (!tier::append(manifest, segment, manifest.epochs)) return false;
    tier::spill(manifest, segment.id, tier::kPageEntries);
    const auto parts =
        tier::choose_merge(manifest, merge_from,
                           {.count = static_cast<std::size_t>(defaults.merge_segments),
                            .copied_before_ms = now - defaults.backup_retention_ms,
                            .retention_ms = days * kDayMs,
                            .now = now});
    if (parts.empty()) continue;
    tier::RemoteSegment merged = parts.back();
    merged.start = parts.front().start;
    merged.id = tier::merged_id(next_id());
    merged.size *= parts.size();
    tier::replace(manifest, {merged}, next_id, tier::kPageEntries);
  }
  const tier::PartitionKeys keys("", "any", manifest.topic_id, manifest.partition);
  for (const tier::Page& page : manifest.pages) {
    const std::string key = keys.object(tier::KeyKind::kPage, page.start, page.id);
    if (!write_file(folder + key.substr(keys.folder().size()), encode_page(page))) return false;
  }
  std::puts(keys.indexes(manifest.tail.back()).substr(keys.folder().size()).c_str());
  return write_file(folder + "manifest", encode_manifest(manifest));
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 3) {
    const std::string folder = std::string(argv[1]) + "/";
    std::ifstream file(folder + "manifest", std::ios::binary);
    auto manifest = tier::decode_manifest(std::string(std::istreambuf_iterator<char>(file), {}));
    const std::int64_t days = std::strtol(argv[2], nullptr, 10);
    if (manifest && manifest->pages.empty() && !manifest->tail.empty() &&
        grow(*manifest, days, folder)) {
      return 0;
    }
  }
  std::fputs(
      "usage: bench_manifest FOLDER DAYS\nFOLDER must be writable, and FOLDER/manifest must have "
      "segments but no pages.\n",
      stderr);
  return 1;
}
