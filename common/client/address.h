// Parses a list of bootstrap servers. It does no I/O.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "common/io/net.h"

namespace client {

// Parses "host[:port],[::1]:9093,...". A missing port is 9092. The error names the bad part.
std::expected<std::vector<io::Address>, std::string> parse_addresses(std::string_view text);

}  // namespace client
