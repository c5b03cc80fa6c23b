#include "cli/command/links/link_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "cli/client/address.h"
#include "cli/command/security/quota_setting.h"
#include "common/cli/failure.h"

namespace cli {
namespace {

void set_link_source(const std::string& text, proto::LinkRecord& link) {
  const auto addresses = parse_addresses(text);
  if (!addresses) {
    throw usage_failure(fmt::format("--source {}: {}", text, addresses.error()),
                        "write it as host:port,host:port");
  }
  link.clear_source();
  for (const Address& address : *addresses) link.add_source(address.to_string());
}

}  // namespace

std::int64_t parse_throttle(const std::string& text) {
  constexpr double kRateMax = 1e15;  // Any rate up to this one fits the field.
  if (text == "none") return 0;
  const auto rate = parse_amount(text.ends_with("/s") ? text.substr(0, text.size() - 2) : text);
  if (rate && *rate >= 1 && *rate <= kRateMax) return static_cast<std::int64_t>(*rate);
  throw usage_failure(fmt::format("--throttle {} is not a rate", text),
                      "write the bytes per second as 500000, 50MB or 10MiB, or write none");
}

proto::LinkRecord with_options(proto::LinkRecord link, const LinkSettingOptions& options) {
  const auto replace = [](const std::optional<LinkPatterns>& given, auto* field) {
    if (given) field->Assign(given->begin(), given->end());
  };
  if (options.source) set_link_source(*options.source, link);
  if (options.credentials) {
    if (options.credentials->contains('/') || options.credentials->ends_with(".properties")) {
      throw usage_failure(
          fmt::format("--credentials {} is a file's path, and not a name", *options.credentials),
          "put NAME.properties into moldau.link.credentials.dir on every broker, and pass NAME");
    }
    link.set_credentials(*options.credentials);
  }
  replace(options.topics, link.mutable_topics());
  replace(options.excluded_topics, link.mutable_excluded_topics());
  replace(options.groups, link.mutable_groups());
  replace(options.excluded_groups, link.mutable_excluded_groups());
  if (link.topics().empty())
    throw usage_failure("--topics has no pattern", "--topics '*' mirrors all topics");
  if (options.acls) link.set_acls(*options.acls);
  if (options.forward_writes) link.set_forward_writes(*options.forward_writes);
  if (options.tier_mirrors) link.set_tier_mirrors(*options.tier_mirrors);
  if (options.throttle) link.set_bytes_per_second(parse_throttle(*options.throttle));
  return link;
}

void append_patterns(const std::string& text, LinkPatterns& patterns) {
  for (std::size_t start = 0; start < text.size();) {
    const std::size_t end = std::min(text.find(',', start), text.size());
    std::string_view pattern = std::string_view(text).substr(start, end - start);
    while (pattern.starts_with(' ')) pattern.remove_prefix(1);
    while (pattern.ends_with(' ')) pattern.remove_suffix(1);
    if (!pattern.empty()) patterns.emplace_back(pattern);
    start = end + 1;
  }
}

}  // namespace cli
