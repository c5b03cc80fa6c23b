// Parses the URL of an HTTP proxy and the list of hosts that bypass it. It is pure.
#pragma once

#include <optional>
#include <string_view>

#include "common/io/http_redirect.h"

namespace s3 {

// Accepts [http://][USER:PASSWORD@]HOST[:PORT].
std::optional<io::HttpProxy> parse_proxy(std::string_view url);

// `list` is the value of NO_PROXY. Its entries are separated by commas. Each is *, a domain with
// its subdomains, an address or an IPv4 network, and a domain or an address may have a port.
bool bypasses_proxy(std::string_view list, const io::HttpEndpoint& server);

}  // namespace s3
