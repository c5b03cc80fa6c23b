#include "cli/text/tail.h"

#include <algorithm>
#include <string>

namespace cli {

std::streamoff start_of_tail(std::istream& file, std::size_t lines) {
  constexpr std::streamoff kBlock = 64 << 10;
  file.seekg(0, std::ios::end);
  std::size_t newlines = 0;
  for (std::streamoff end = file.tellg(); end > 0;) {
    const std::streamoff start = std::max<std::streamoff>(0, end - kBlock);
    std::string block(static_cast<std::size_t>(end - start), '\0');
    file.seekg(start).read(block.data(), end - start);
    for (std::size_t at = block.size(); at > 0; --at) {
      if (block[at - 1] == '\n' && newlines++ == lines)
        return start + static_cast<std::streamoff>(at);
    }
    end = start;
  }
  return 0;
}

}  // namespace cli
