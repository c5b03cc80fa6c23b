// Writes HTTP/1.1 responses. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/base/bytes.h"
#include "gateway/http/exchange.h"

namespace http {

// How the client finds the end of the body.
enum class BodyEnd : std::uint8_t { kLength, kLastChunk, kClose };

// Returns the status line and the headers. Control characters in a header's value become spaces, so
// no text of a user can add a header.
base::Bytes write_head(const Response& response, BodyEnd end, bool keeps_alive);
void append_text(base::Bytes& to, std::string_view text);
// An empty chunk ends the body.
void append_chunk(base::Bytes& to, std::string_view text);

}  // namespace http
