// Keeps other web sites from using a visitor's browser to reach the gateway, which may need no
// credentials and may listen only on localhost. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/message.h"

namespace gateway {

// Returns a Host header's name in lower case, without its port.
std::string host_name(std::string_view host);

// A site can point a name of its own at the gateway's address (DNS rebinding), so a name must be in
// `allowed`, where * and *.example.com are patterns. No site controls an IP address, localhost or a
// name without a dot, so those are always allowed.
bool is_allowed_host(std::string_view host, const std::vector<std::string>& allowed);

enum class Origin : std::uint8_t {
  kOwn,      // The request comes from the gateway's own pages, or not from a web page.
  kAllowed,  // It comes from one of the configured origins, and needs CORS headers.
  kForeign,
};
Origin classify_origin(const http::Request& request, const std::vector<std::string>& allowed);

}  // namespace gateway
