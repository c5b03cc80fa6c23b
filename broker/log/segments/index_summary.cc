#include "broker/log/segments/index_summary.h"

#include <cstddef>

#include "common/base/crc32c.h"

namespace broker {
namespace {

constexpr std::size_t kFieldBytes = 28;  // Their own CRC-32C follows them.
constexpr std::size_t kFileBytes = kFieldBytes + 4;

}  // namespace

IndexSummary IndexSummary::of(std::uint64_t log_bytes, base::BytesView txn_index,
                              base::WallMs last_time) {
  return {log_bytes, txn_index.size(), base::crc32c(txn_index), last_time};
}

base::Bytes IndexSummary::encode() const {
  base::Bytes file(kFileBytes);
  base::store_be(file.data(), log_bytes);
  base::store_be(file.data() + 8, txn_bytes);
  base::store_be(file.data() + 16, txn_crc);
  base::store_be(file.data() + 20, last_time);
  base::store_be(file.data() + kFieldBytes, base::crc32c(base::BytesView(file).first(kFieldBytes)));
  return file;
}

std::optional<IndexSummary> IndexSummary::decode(base::BytesView file) {
  if (file.size() != kFileBytes || base::load_be<std::uint32_t>(file.data() + kFieldBytes) !=
                                       base::crc32c(file.first(kFieldBytes))) {
    return std::nullopt;
  }
  return IndexSummary{.log_bytes = base::load_be<std::uint64_t>(file.data()),
                      .txn_bytes = base::load_be<std::uint64_t>(file.data() + 8),
                      .txn_crc = base::load_be<std::uint32_t>(file.data() + 16),
                      .last_time = base::load_be<std::int64_t>(file.data() + 20)};
}

bool IndexSummary::matches(std::uint64_t size, base::BytesView txn_index, base::WallMs time,
                           bool may_have_grown) const {
  const bool has_grown = size > log_bytes || txn_index.size() > txn_bytes || time > last_time;
  if ((has_grown && !may_have_grown) || txn_index.size() < txn_bytes || time < last_time)
    return false;
  return base::crc32c(txn_index.first(txn_bytes)) == txn_crc;
}

}  // namespace broker
