// Downloads a JWKS key set, with the limits that keep its server from holding up a broker.
#pragma once

#include <expected>
#include <string>

#include "common/io/clock.h"
#include "common/io/http.h"

namespace broker::shell {

// Blocks for a few seconds at most. A `token` that is not empty goes to the server of `url` only.
// The error is text for the log.
std::expected<std::string, std::string> download_key_set(io::HttpClient& client,
                                                         const io::Clock& clock,
                                                         const std::string& url,
                                                         const std::string& token);

}  // namespace broker::shell
