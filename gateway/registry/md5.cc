#include "gateway/registry/md5.h"

#include <bit>
#include <cstdint>
#include <cstring>
#include <string>

namespace registry {
namespace {

using Words = std::array<std::uint32_t, 4>;
constexpr std::size_t kBlockSize = 64;

// Entry i is the integer part of 2^32 * |sin(i + 1)|.
constexpr std::array<std::uint32_t, 64> kSines = {
    0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613, 0xfd469501,
    0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193, 0xa679438e, 0x49b40821,
    0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 0xd62f105d, 0x02441453, 0xd8a1e681, 0xe7d3fbc8,
    0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed, 0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a,
    0xfffa3942, 0x8771f681, 0x6d9d6122, 0xfde5380c, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70,
    0x289b7ec6, 0xeaa127fa, 0xd4ef3085, 0x04881d05, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665,
    0xf4292244, 0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92, 0xffeff47d, 0x85845dd1,
    0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb, 0xeb86d391};
constexpr std::array kRotations = {7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21};

// MD5 reads and writes little-endian words.
static_assert(std::endian::native == std::endian::little);

void absorb(Words& sum, const char* block) {
  std::array<std::uint32_t, 16> input{};
  std::memcpy(input.data(), block, kBlockSize);
  auto [a, b, c, d] = sum;
  for (std::size_t step = 0; step < kSines.size(); ++step) {
    const std::size_t round = step / 16;
    std::uint32_t mixed = a + kSines[step];
    if (round == 0) mixed += ((b & c) | (~b & d)) + input[step];
    if (round == 1) mixed += ((d & b) | (~d & c)) + input[(5 * step + 1) % 16];
    if (round == 2) mixed += (b ^ c ^ d) + input[(3 * step + 5) % 16];
    if (round == 3) mixed += (c ^ (b | ~d)) + input[7 * step % 16];
    a = d;
    d = c;
    c = b;
    b += std::rotl(mixed, kRotations[4 * round + step % 4]);
  }
  sum = {sum[0] + a, sum[1] + b, sum[2] + c, sum[3] + d};
}

}  // namespace

Digest md5(std::string_view bytes) {
  Words sum = {0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476};
  const auto bit_count = std::bit_cast<std::array<char, 8>>(std::uint64_t{bytes.size()} * 8);
  for (; bytes.size() >= kBlockSize; bytes.remove_prefix(kBlockSize)) absorb(sum, bytes.data());
  std::string tail(bytes);
  tail += '\x80';
  tail.resize((tail.size() + bit_count.size() > kBlockSize ? 2 : 1) * kBlockSize -
              bit_count.size());
  tail.append(bit_count.data(), bit_count.size());
  for (std::size_t at = 0; at < tail.size(); at += kBlockSize) absorb(sum, tail.data() + at);
  return std::bit_cast<Digest>(sum);
}

}  // namespace registry
