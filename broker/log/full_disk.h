// The one failure of a write that passes: the disk, or a quota on it, is full.
#pragma once

#include <cerrno>
#include <string>

#include "common/io/error.h"

namespace broker {

inline bool is_full_disk(const io::IoError& error) {
  return error.code == ENOSPC || error.code == EDQUOT;
}

inline std::unexpected<io::IoError> full_disk_failure(const std::string& path) {
  return io::io_failure(ENOSPC, "write " + path + ": No space left on device");
}

}  // namespace broker
