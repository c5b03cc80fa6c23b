// Copies a file that is about to be truncated or replaced, so that an operator can inspect it.
#pragma once

#include <string>

#include "common/io/disk.h"

namespace broker {

// The copy's contents are durable when this returns. Its name becomes durable with the next sync of
// its directory. Blocks.
io::IoResult<void> copy_file(io::Disk& disk, const std::string& from, const std::string& to);

}  // namespace broker
