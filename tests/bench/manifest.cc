// bench_manifest FOLDER COUNT: appends COUNT segments to the manifest in FOLDER/manifest, which has
// no pages yet, and writes its new pages beside it. `./dev bench tiered` measures the memory that
// they take, because uploading as many real segments would take many minutes.
#include "broker/tier/core/manifest.h"

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <string>

#include "broker/tier/core/manifest_edits.h"

namespace {

namespace tier = broker::tier;

bool write_file(const std::string& path, const std::string& bytes) {
  std::ofstream file(path, std::ios::binary);
  return static_cast<bool>(file << bytes << std::flush);
}

bool grow(tier::Manifest& manifest, std::uint32_t count, const std::string& folder) {
  const tier::PartitionKeys keys("", "any", manifest.topic_id, manifest.partition);
  tier::RemoteSegment segment = manifest.tail.back();
  for (std::uint32_t i = 0; i < count; ++i) {
    segment.start = manifest.end;
    segment.end = manifest.end + 1'000'000;
    segment.id = tier::stamped_id(manifest.name, i);
    if (!tier::append(manifest, segment, manifest.epochs)) return false;
    if (!tier::spill(manifest, segment.id, tier::kPageEntries)) continue;
    const tier::Page& page = manifest.pages.back();
    const std::string key = keys.object(tier::KeyKind::kPage, page.start, page.id);
    if (!write_file(folder + key.substr(keys.folder().size()), encode_page(page))) return false;
  }
  return write_file(folder + "manifest", encode_manifest(manifest));
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 3) {
    const std::string folder = std::string(argv[1]) + "/";
    std::ifstream file(folder + "manifest", std::ios::binary);
    auto manifest = tier::decode_manifest(std::string(std::istreambuf_iterator<char>(file), {}));
    const auto count = static_cast<std::uint32_t>(std::strtoul(argv[2], nullptr, 10));
    if (manifest && manifest->pages.empty() && !manifest->tail.empty() &&
        grow(*manifest, count, folder)) {
      return 0;
    }
  }
  std::fputs(
      "usage: bench_manifest FOLDER COUNT\nFOLDER must be writable, and FOLDER/manifest must have "
      "segments but no pages.\n",
      stderr);
  return 1;
}
