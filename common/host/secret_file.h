// Reads and writes small files with keys, passwords and tokens. An error names the file, but never
// quotes it.
#pragma once

#include <expected>
#include <string>

namespace host {

// The file may have up to 4 MiB.
std::expected<std::string, std::string> read_small_file(const std::string& path);
// Removes a byte order mark and the line end. An empty secret is an error.
std::expected<std::string, std::string> read_secret(const std::string& path);
// Replaces the file atomically. Only its owner may read it, unless `is_public` is true.
std::expected<void, std::string> write_secret(const std::string& path, const std::string& text,
                                              bool is_public = false);

}  // namespace host
