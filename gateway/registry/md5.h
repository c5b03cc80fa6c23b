// MD5 (RFC 1321), which defines the GUID of a schema. It protects nothing here, and OpenSSL refuses
// to compute it in FIPS mode. Pure.
#pragma once

#include <array>
#include <string_view>

namespace registry {

using Digest = std::array<char, 16>;

Digest md5(std::string_view bytes);

}  // namespace registry
