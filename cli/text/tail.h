// Finds the last lines of a file without reading all of it, as tail(1) does.
#pragma once

#include <cstddef>
#include <istream>

namespace cli {

// Returns the position at which the last `lines` complete lines begin. `file` must be seekable.
std::streamoff start_of_tail(std::istream& file, std::size_t lines);

}  // namespace cli
