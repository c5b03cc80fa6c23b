// These are the requirements of writes that bypass the page cache (O_DIRECT).
#pragma once

#include <cstddef>
#include <memory>

#include "common/base/bytes.h"

namespace host {

// Holds a copy of some bytes at an address that is a multiple of io::File::kBlock.
class AlignedBytes {
 public:
  explicit AlignedBytes(base::BytesView bytes);
  std::byte* data() const { return data_; }

 private:
  std::unique_ptr<std::byte[]> memory_;
  std::byte* data_;
};

// Returns the least that the file's device writes without reading first. That is io::File::kBlock
// if the device is unknown, as on btrfs and network file systems, or has larger sectors.
std::size_t sector_size_of(int descriptor);

}  // namespace host
