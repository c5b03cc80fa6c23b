// A copy of a file that is about to be cut or replaced, for people. Blocks.
#pragma once

#include <string>

#include "common/io/disk.h"

namespace broker {

// The copy is durable when this returns, its name with the next sync of its directory.
io::IoResult<void> copy_file(io::Disk& disk, const std::string& from, const std::string& to);

}  // namespace broker
