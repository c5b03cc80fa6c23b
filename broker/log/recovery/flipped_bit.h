// Finds the one bit whose change explains a wrong CRC-32C. The function is pure.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "common/base/bytes.h"
#include "common/base/crc32c.h"

namespace broker {

struct FlippedBit {
  bool is_in_checksum = false;
  std::size_t byte = 0;  // otherwise its place in the covered bytes
  std::byte mask{0};
};

// Looks in `checksum` and in the first `size` bytes of `covered`, where 0 < size <= covered.size().
// Other damage is mistaken for one bit with a probability of 8 * size in 2^32.
inline std::optional<FlippedBit> find_flipped_bit(base::BytesView covered, std::uint32_t checksum,
                                                  std::size_t size) {
  constexpr std::uint32_t kPolynomial = 0x82f63b78;
  const std::uint32_t computed = base::crc32c(covered);
  const std::uint32_t difference = computed ^ checksum;
  if (std::has_single_bit(difference)) return FlippedBit{.is_in_checksum = true};
  // The checksum is linear: what a bit changes in it depends only on the bit's distance from the
  // end, and one more step of the division gives the change of the bit before.
  const std::byte last = covered[size - 1] ^ std::byte{0x80};
  std::uint32_t change = base::crc32c(covered.first(size - 1));
  change = base::crc32c(base::BytesView(&last, 1), change);
  change = base::crc32c(covered.subspan(size), change) ^ computed;
  for (std::size_t bit = 8 * size; bit-- > 0;) {
    if (change == difference) return FlippedBit{.byte = bit / 8, .mask = std::byte{1} << (bit % 8)};
    change = (change >> 1) ^ ((change & 1) != 0 ? kPolynomial : 0);
  }
  return std::nullopt;
}

}  // namespace broker
