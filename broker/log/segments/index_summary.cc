#include "broker/log/segments/index_summary.h"

#include <cstddef>

#include "common/base/crc32c.h"

namespace broker {
namespace {

constexpr std::size_t kFieldBytes = 20;  // Their own CRC-32C follows them.
constexpr std::size_t kFileBytes = kFieldBytes + 4;

}  // namespace

IndexSummary IndexSummary::of(std::uint64_t log_bytes, base::BytesView index) {
  return {.log_bytes = log_bytes, .index_bytes = index.size(), .crc = base::crc32c(index)};
}

base::Bytes IndexSummary::encode() const {
  base::Bytes file(kFileBytes);
  base::store_be(file.data(), log_bytes);
  base::store_be(file.data() + 8, index_bytes);
  base::store_be(file.data() + 16, crc);
  base::store_be(file.data() + kFieldBytes, base::crc32c(base::BytesView(file).first(kFieldBytes)));
  return file;
}

std::optional<IndexSummary> IndexSummary::decode(base::BytesView file) {
  if (file.size() != kFileBytes || base::load_be<std::uint32_t>(file.data() + kFieldBytes) !=
                                       base::crc32c(file.first(kFieldBytes))) {
    return std::nullopt;
  }
  return IndexSummary{.log_bytes = base::load_be<std::uint64_t>(file.data()),
                      .index_bytes = base::load_be<std::uint64_t>(file.data() + 8),
                      .crc = base::load_be<std::uint32_t>(file.data() + 16)};
}

bool IndexSummary::matches(std::uint64_t size, base::BytesView index, bool may_have_grown) const {
  if (!may_have_grown && (size > log_bytes || index.size() > index_bytes)) return false;
  return index.size() >= index_bytes && base::crc32c(index.first(index_bytes)) == crc;
}

}  // namespace broker
