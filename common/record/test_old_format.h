// Builds messages as Kafka wrote them before 0.11, for tests.
#pragma once

#include <zlib.h>

#include <algorithm>
#include <string_view>

#include "common/base/bytes.h"

namespace record::test {

inline void seal_old_message(base::Bytes& message) {
  const auto* body = reinterpret_cast<const Bytef*>(message.data() + 16);
  const auto crc = crc32(0, body, static_cast<uInt>(message.size() - 16));
  base::store_be(message.data() + 12, static_cast<std::uint32_t>(crc));
}

// Returns a message of format `magic` (0 or 1) at offset 0, with the value "old" and no key.
inline base::Bytes old_message(int magic) {
  constexpr std::string_view kValue = "old";
  const std::size_t stamp = magic == 1 ? 8 : 0;
  base::Bytes out(12 + 4 + 2 + stamp + 4 + 4 + kValue.size());
  base::store_be(out.data() + 8, static_cast<std::int32_t>(out.size() - 12));
  out[16] = static_cast<std::byte>(magic);
  base::store_be(out.data() + 18 + stamp, std::int32_t{-1});
  base::store_be(out.data() + 22 + stamp, static_cast<std::int32_t>(kValue.size()));
  std::ranges::copy(base::as_bytes(kValue), out.data() + 26 + stamp);
  seal_old_message(out);
  return out;
}

}  // namespace record::test
