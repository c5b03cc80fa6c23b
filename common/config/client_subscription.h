// A subscription to client metrics (KIP-714): which clients push which metrics, and how often. It
// is an immutable value, and any thread may use it.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/config/def.h"

namespace config {

// What the config `match` can select a client by.
struct ClientAttributes {
  std::string_view instance_id;
  std::string_view client_id;
  std::string_view software_name;
  std::string_view software_version;
  std::string_view source_address;
  std::string_view source_port;
};

// The parsed value of `match`. Its expressions have RE2's syntax, and match in linear time.
class ClientMatch {
 public:
  // `text` is a comma-separated list of SELECTOR=REGEX. An error names the element.
  static std::expected<ClientMatch, std::string> parse(std::string_view text);
  // Returns whether every expression matches the whole of its attribute.
  bool matches(const ClientAttributes& client) const;

 private:
  struct Expression;
  std::array<std::shared_ptr<const Expression>, 6> expressions_;  // A null entry matches anything.
};

struct ClientSubscription {
  std::vector<std::string> metric_prefixes;
  std::int32_t interval_ms = 0;
  ClientMatch match;

  // Fails if `match` does not parse, as can happen with what a later release has stored.
  static std::expected<ClientSubscription, std::string> from(const Overrides& configs);
};

}  // namespace config
