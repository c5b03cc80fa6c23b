// The release and the commit that this program was built from. The build generates the definitions
// (cmake/version.cmake); link the library `base_version`.
#pragma once

#include <string>

namespace base {

// Returns the release, as in "0.3.0".
const char* release_version();
// Returns the abbreviated commit, or "unknown" if the source was not a Git checkout.
const char* release_commit();

// Returns what `--version` prints, as in "moldau 0.3.0 (commit 1a2b3c4)".
inline std::string version_line(const std::string& program) {
  return program + " " + release_version() + " (commit " + release_commit() + ")";
}

}  // namespace base
