// Small files with keys, passwords and tokens. Errors name the file and tell nothing of what is in
// it.
#pragma once

#include <expected>
#include <string>

namespace host {

// Up to 4 MiB.
std::expected<std::string, std::string> read_small_file(const std::string& path);
// Without a byte order mark and the end of its line. Empty is an error.
std::expected<std::string, std::string> read_secret(const std::string& path);
// Replaces it whole. Only its owner may read it, unless `is_public`.
std::expected<void, std::string> write_secret(const std::string& path, const std::string& text,
                                              bool is_public = false);

}  // namespace host
