// `moldau dev` writes its certificates and its members' settings at every start, also on a full
// disk. It keeps a little space for them in its data directory.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "common/io/reserve_disk.h"

namespace cli {

// The space is free for as long as this object lives.
class DevFilesReserve {
 public:
  DevFilesReserve(io::Disk& disk, const std::string& directory) : reserve_(disk, directory, [] {}) {
    (void)disk.remove(directory + "/.moldau-reserve");
    bytes_ =
        std::min(kBytes, disk.file_system(directory).value_or(io::FileSystem{}).headroom_bytes);
  }
  ~DevFilesReserve() { reserve_.hold(bytes_); }

 private:
  static constexpr std::uint64_t kBytes = 1 << 20;
  io::ReserveDisk reserve_;
  std::uint64_t bytes_ = 0;
};

}  // namespace cli
