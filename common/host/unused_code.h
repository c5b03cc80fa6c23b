// Most of the code that a node has run by the end of its start never runs again.
#pragma once

#include <cstdint>
#include <istream>
#include <vector>

namespace host {

struct AddressRange {
  std::uintptr_t start = 0;
  std::uintptr_t end = 0;
  friend bool operator==(const AddressRange&, const AddressRange&) = default;
};

// Reads the format of /proc/self/smaps, and returns the read-only mappings that equal their files.
// Relocations and a debugger's breakpoints make a mapping differ.
std::vector<AddressRange> unchanged_file_mappings(std::istream& smaps);

// Removes their pages from this process. The pages stay in the page cache, where the kernel
// reclaims them before mapped ones, and those that are used again come back without a read.
void unmap_unused_code();

}  // namespace host
