#include "common/base/uuid.h"

#include "common/base/base64.h"
#include "common/base/bytes.h"
#include "common/base/crc32c.h"

namespace base {

Uuid Uuid::random(Random& random) {
  for (;;) {
    Uuid id{random.next(), random.next()};
    id.high = (id.high & ~0xf000ULL) | 0x4000ULL;
    id.low = (id.low & ~(3ULL << 62)) | (2ULL << 62);
    if (id.to_string().front() != '-') return id;
  }
}

std::string Uuid::to_string() const {
  std::array<std::byte, 16> bytes{};
  store_be(&bytes[0], high);
  store_be(&bytes[8], low);
  return to_base64_url(as_text(bytes));
}

std::optional<Uuid> Uuid::parse(std::string_view text) {
  if (text.size() != 22) return std::nullopt;
  const auto decoded = from_base64_url(text);
  if (!decoded) return std::nullopt;
  const BytesView bytes = as_bytes(*decoded);
  return Uuid{load_be<std::uint64_t>(&bytes[0]), load_be<std::uint64_t>(&bytes[8])};
}

Uuid Uuid::signed_by(const Uuid& signer) const {
  const std::uint64_t kept = low >> 32 << 32;
  std::array<std::byte, 32> bytes{};
  store_be(&bytes[0], signer.high);
  store_be(&bytes[8], signer.low);
  store_be(&bytes[16], high);
  store_be(&bytes[24], kept);
  return {high, kept | crc32c(bytes)};
}

}  // namespace base
