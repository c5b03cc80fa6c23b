#include "broker/replication/bucket/object_keys.h"

#include <charconv>
#include <cstddef>
#include <cstdint>

namespace broker::transport {
namespace {

constexpr std::size_t kHalfDigits = 16;

std::string hex_of(std::uint64_t half) {
  std::string digits(kHalfDigits, '0');
  for (std::size_t i = kHalfDigits; i > 0; --i, half >>= 4U)
    digits[i - 1] = "0123456789abcdef"[half & 0xfU];
  return digits;
}

}  // namespace

std::string objects_folder(std::string_view prefix) {
  return std::string(prefix) + "moldau/replication/";
}

std::string object_key(std::string_view prefix, const base::Uuid& id) {
  return objects_folder(prefix) + hex_of(id.high) + hex_of(id.low) + ".ranges";
}

std::optional<base::Uuid> parse_object_key(std::string_view prefix, std::string_view key) {
  if (key.size() != object_key(prefix, {}).size()) return std::nullopt;
  const std::string name(key.substr(objects_folder(prefix).size()));
  base::Uuid id;
  std::from_chars(name.data(), &name[kHalfDigits], id.high, 16);
  std::from_chars(&name[kHalfDigits], &name[2 * kHalfDigits], id.low, 16);
  return key == object_key(prefix, id) ? std::optional(id) : std::nullopt;
}

}  // namespace broker::transport
