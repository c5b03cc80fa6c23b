#include "broker/log/recovery/flipped_bit.h"

#include <gtest/gtest.h>

namespace broker {
namespace {

// Goal: every bit in the searched part is located, and a bit behind it is not blamed on another.
TEST(FlippedBit, IsLocatedInTheSearchedBytes) {
  const base::Bytes intact(40, std::byte{0x5a});
  const std::uint32_t checksum = base::crc32c(intact);
  constexpr std::size_t kSearched = 30;
  for (std::size_t bit = 0; bit < 8 * intact.size(); ++bit) {
    base::Bytes bytes = intact;
    bytes[bit / 8] ^= std::byte{1} << (bit % 8);
    const auto found = find_flipped_bit(bytes, checksum, kSearched);
    ASSERT_EQ(found.has_value(), bit / 8 < kSearched) << bit;
    if (!found) continue;
    bytes[found->byte] ^= found->mask;
    EXPECT_EQ(bytes, intact) << bit;
  }
}

// Goal: a flipped bit of the checksum is recognized, and neither no damage nor two bits pass as
// one.
TEST(FlippedBit, IsNotConfusedWithOtherStates) {
  base::Bytes bytes(40, std::byte{0x5a});
  const std::uint32_t checksum = base::crc32c(bytes);
  const auto found = find_flipped_bit(bytes, checksum ^ 0x100U, bytes.size());
  EXPECT_TRUE(found && found->is_in_checksum);
  EXPECT_FALSE(find_flipped_bit(bytes, checksum, bytes.size()));
  bytes[3] ^= std::byte{0x11};
  EXPECT_FALSE(find_flipped_bit(bytes, checksum, bytes.size()));
}

}  // namespace
}  // namespace broker
