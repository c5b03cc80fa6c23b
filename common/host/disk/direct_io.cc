#include "common/host/disk/direct_io.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <bit>
#include <fstream>
#include <string>

#include "common/io/disk.h"

namespace host {

AlignedBytes::AlignedBytes(base::BytesView bytes) {
  std::size_t room = bytes.size() + io::File::kBlock;
  memory_ = std::make_unique_for_overwrite<std::byte[]>(room);
  void* start = memory_.get();
  data_ = static_cast<std::byte*>(std::align(io::File::kBlock, bytes.size(), start, room));
  std::ranges::copy(bytes, data_);
}

std::size_t sector_size_of(int descriptor) {
  constexpr std::size_t kSectorSizeMin = 512;
  struct stat status{};
  if (fstat(descriptor, &status) != 0) return io::File::kBlock;
  const std::string device = "/sys/dev/block/" + std::to_string(major(status.st_dev)) + ":" +
                             std::to_string(minor(status.st_dev));
  // A partition has the queue of its disk.
  for (const char* queue : {"/queue", "/../queue"}) {
    std::size_t size = 0;
    if (std::ifstream(device + queue + "/physical_block_size") >> size && std::has_single_bit(size))
      return std::clamp(size, kSectorSizeMin, io::File::kBlock);
  }
  return io::File::kBlock;
}

}  // namespace host
