#include "common/s3/proxy.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "common/base/base64.h"
#include "common/base/encoding/percent.h"
#include "common/base/text.h"
#include "common/s3/documents.h"

namespace s3 {
namespace {

std::optional<std::uint64_t> parse_ipv4(std::string_view text) {
  const auto parts = base::split(text, '.');
  if (parts.size() != 4) return std::nullopt;
  std::uint64_t address = 0;
  for (const std::string_view part : parts) {
    const auto byte = parse_size(part);
    if (!byte || *byte > 255) return std::nullopt;
    address = (address << 8U) | *byte;
  }
  return address;
}

bool entry_matches(std::string_view entry, const io::HttpEndpoint& server) {
  if (entry == "*") return true;
  const auto address = parse_ipv4(server.host);
  if (const std::size_t slash = entry.find('/'); slash != std::string_view::npos) {
    const auto network = parse_ipv4(entry.substr(0, slash));
    const auto bits = parse_size(entry.substr(slash + 1));
    return address && network && bits && *bits <= 32 && (*address ^ *network) >> (32 - *bits) == 0;
  }
  const std::string port = ":" + std::to_string(server.port);
  if (entry.ends_with(port)) entry.remove_suffix(port.size());
  const std::string name = base::to_lower(std::string(base::trim(entry, "*.[]")));
  return !name.empty() && (server.host == name || (!address && server.host.ends_with("." + name)));
}

}  // namespace

std::optional<io::HttpProxy> parse_proxy(std::string_view url) {
  constexpr std::string_view kScheme = "http://";
  url = base::trim(url);
  if (url.starts_with(kScheme)) url.remove_prefix(kScheme.size());
  if (url.contains("://")) return std::nullopt;
  std::string authorization;
  if (const std::size_t at = url.rfind('@'); at != std::string_view::npos) {
    authorization = "Basic " + base::to_base64(base::percent_decode(url.substr(0, at), false).text);
    url.remove_prefix(at + 1);
  }
  const auto server = io::HttpUrl::split(std::string(kScheme).append(url)).server();
  if (!server) return std::nullopt;
  return io::HttpProxy{.server = *server, .authorization = authorization};
}

bool bypasses_proxy(std::string_view list, const io::HttpEndpoint& server) {
  return std::ranges::any_of(base::split(list, ','), [&](std::string_view entry) {
    return entry_matches(base::trim(entry), server);
  });
}

}  // namespace s3
