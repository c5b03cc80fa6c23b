// Turns the options of `moldau link create`, `reverse` and `update` into a link's settings. These
// functions are pure, and throw a usage Failure for invalid options.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "proto/records.pb.h"

namespace cli {

using LinkPatterns = std::vector<std::string>;

// An option that was not given has no value, and leaves the setting as it is.
struct LinkSettingOptions {
  std::optional<std::string> source;
  std::optional<std::string> credentials;
  std::optional<LinkPatterns> topics;
  std::optional<LinkPatterns> excluded_topics;
  std::optional<LinkPatterns> groups;
  std::optional<LinkPatterns> excluded_groups;
  std::optional<bool> acls;
  std::optional<bool> forward_writes;
  std::optional<std::string> throttle;
  std::optional<bool> tier_mirrors;
  friend bool operator==(const LinkSettingOptions&, const LinkSettingOptions&) = default;
};

proto::LinkRecord with_options(proto::LinkRecord link, const LinkSettingOptions& options);

// Appends the patterns in `text`, which commas separate. An empty text has none.
void append_patterns(const std::string& text, LinkPatterns& patterns);

// Returns the bytes per second of the option --throttle, or 0 for "none".
std::int64_t parse_throttle(const std::string& text);

}  // namespace cli
