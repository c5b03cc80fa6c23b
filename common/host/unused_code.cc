#include "common/host/unused_code.h"

#include <sys/mman.h>

#include <fstream>
#include <optional>
#include <sstream>
#include <string>

namespace host {

std::vector<AddressRange> unchanged_file_mappings(std::istream& smaps) {
  std::vector<AddressRange> found;
  std::optional<AddressRange> mapping;
  for (std::string line; std::getline(smaps, line);) {
    std::istringstream words(line);
    std::string first;
    std::string second;
    words >> first >> second;
    if (!first.ends_with(':')) {
      mapping.reset();
      if (!line.contains(" /") || (second != "r--p" && second != "r-xp")) continue;
      char dash = 0;
      mapping.emplace();
      std::istringstream(first) >> std::hex >> mapping->start >> dash >> mapping->end;
    } else if ((first == "Anonymous:" || first == "Swap:") && second != "0") {
      mapping.reset();
    } else if (first == "Swap:" && mapping) {
      found.push_back(*mapping);
    }
  }
  return found;
}

void unmap_unused_code() {
  std::ifstream smaps("/proc/self/smaps");
  for (const AddressRange& range : unchanged_file_mappings(smaps)) {
    // NOLINTNEXTLINE(performance-no-int-to-ptr): The kernel has given the address as text.
    madvise(reinterpret_cast<void*>(range.start), range.end - range.start, MADV_DONTNEED);
  }
}

}  // namespace host
