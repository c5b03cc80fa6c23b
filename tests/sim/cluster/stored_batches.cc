#include "tests/sim/cluster/stored_batches.h"

#include <algorithm>

#include "common/record/batch_view.h"

namespace sim {

std::vector<std::string> segments_of(const SimDisk& disk, const std::string& partition) {
  std::vector<std::string> segments = disk.files();
  std::erase_if(segments, [&](const std::string& path) {
    return !path.contains("/" + partition + "/") || !path.ends_with(".log");
  });
  std::ranges::sort(segments);
  return segments;
}

std::vector<base::Offset> batches_in(SimDisk& disk, const std::string& segment) {
  const std::string text = disk.read_file(segment).value_or("");
  record::BatchReader reader(base::as_bytes(text));
  std::vector<base::Offset> offsets;
  while (const auto batch = reader.next()) offsets.push_back(batch->base_offset());
  return offsets;
}

bool flip_in_batch(SimDisk& disk, const std::string& partition, base::Offset offset) {
  for (const std::string& segment : segments_of(disk, partition)) {
    const std::string text = disk.read_file(segment).value_or("");
    record::BatchReader reader(base::as_bytes(text));
    while (const auto batch = reader.next()) {
      if (batch->base_offset() != offset) continue;
      disk.flip_bit(segment, reader.position() - 2, 0);
      return true;
    }
  }
  return false;
}

bool is_intact(SimDisk& disk, const std::string& partition) {
  for (const std::string& segment : segments_of(disk, partition)) {
    const std::string text = disk.read_file(segment).value_or("");
    record::BatchReader reader(base::as_bytes(text));
    while (const auto batch = reader.next()) {
      if (!batch->crc_ok()) return false;
    }
    if (reader.error()) return false;
  }
  return true;
}

}  // namespace sim
