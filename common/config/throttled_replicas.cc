#include "common/config/throttled_replicas.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include "common/base/text.h"
#include "common/config/def.h"
#include "common/config/defs/tables.h"

namespace config {
namespace {

std::optional<std::int32_t> natural(std::string_view text) {
  std::int32_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || value < 0) return std::nullopt;
  return value;
}

}  // namespace

bool ThrottledReplicas::holds(std::int32_t partition, base::BrokerId broker) const {
  return all || std::ranges::binary_search(some, std::pair(partition, broker));
}

std::expected<ThrottledReplicas, std::string> ThrottledReplicas::parse(std::string_view text) {
  ThrottledReplicas out;
  text = base::trim(text);
  if (text.empty()) return out;
  if (text == "*") {
    out.all = true;
    return out;
  }
  for (const std::string_view word : base::split(text, ',')) {
    const std::string_view item = base::trim(word);
    const std::size_t colon = std::min(item.find(':'), item.size());
    const auto partition = natural(item.substr(0, colon));
    const auto broker = natural(item.substr(std::min(colon + 1, item.size())));
    if (!partition || !broker) {
      return std::unexpected(std::string(item) +
                             " is invalid: expected a single * or PARTITION:BROKER");
    }
    out.some.emplace_back(*partition, base::BrokerId(*broker));
  }
  if (!std::ranges::is_sorted(out.some)) std::ranges::sort(out.some);
  return out;
}

std::optional<std::string> check_throttled_replicas(std::string_view text) {
  const auto parsed = ThrottledReplicas::parse(text);
  return parsed ? std::nullopt : std::optional(parsed.error());
}

}  // namespace config
