// The files under gateway/console/static, which the build embeds in the program. They are
// constants, so any thread can read them.
#pragma once

#include <span>
#include <string_view>

namespace gateway {

struct ConsoleFile {
  std::string_view path;  // It is relative to the folder, as in lib/dom.js.
  std::string_view content_type;
  std::string_view etag;
  std::string_view plain;
  std::string_view gzip;
};

std::span<const ConsoleFile> console_files();

}  // namespace gateway
