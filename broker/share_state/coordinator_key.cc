#include "broker/share_state/coordinator_key.h"

#include <algorithm>
#include <charconv>

namespace broker::share_state {
namespace {

// Removes the last colon and what follows it from `text`, and returns the latter.
std::string_view take_last_field(std::string_view& text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return {};
  const std::string_view field = text.substr(colon + 1);
  text = text.substr(0, colon);
  return field;
}

}  // namespace

std::string coordinator_key(const Key& key) {
  return key.group + ":" + key.topic_id.to_string() + ":" + std::to_string(key.partition);
}

std::optional<Key> parse_coordinator_key(std::string_view text) {
  const std::string_view number = take_last_field(text);
  const auto topic_id = base::Uuid::parse(take_last_field(text));
  std::int32_t partition = 0;
  const auto [end, error] = std::from_chars(number.begin(), number.end(), partition);
  const bool is_blank =
      std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) <= ' '; });
  if (error != std::errc() || end != number.end() || !topic_id || is_blank) return std::nullopt;
  return Key{.group = std::string(text), .topic_id = *topic_id, .partition = partition};
}

}  // namespace broker::share_state
