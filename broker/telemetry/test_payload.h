// Writes OTLP payloads for tests, independently of proto/otlp.proto.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>

namespace broker::telemetry::test {

// Returns a length-delimited field.
inline std::string field(int number, const std::string& content) {
  std::string out(1, static_cast<char>((number << 3) | 2));
  std::size_t size = content.size();
  for (; size >= 0x80; size >>= 7) out += static_cast<char>((size & 0x7F) | 0x80);
  return out + static_cast<char>(size) + content;
}

inline std::string attribute(const std::string& key, const std::string& value) {
  return field(1, key) + field(2, field(1, value));
}

// `attributes` are fields with the number 7.
inline std::string point(double value, const std::string& attributes = "") {
  std::string out(1, (4 << 3) | 1);
  for (int shift = 0; shift < 64; shift += 8)
    out += static_cast<char>(std::bit_cast<std::uint64_t>(value) >> shift);
  return field(1, out + attributes);
}

inline std::string gauge(const std::string& name, const std::string& points) {
  return field(2, field(1, name) + field(5, points));
}

inline std::string counter(const std::string& name, const std::string& points,
                           bool is_delta = false) {
  const std::string kind = {2 << 3, is_delta ? char{1} : char{2}, 3 << 3, 1};
  return field(2, field(1, name) + field(7, points + kind));
}

// `resource` has attributes as fields with the number 1.
inline std::string payload(const std::string& metrics, const std::string& resource = "") {
  return field(1, field(1, resource) + field(2, metrics));
}

}  // namespace broker::telemetry::test
