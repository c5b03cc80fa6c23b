// The text is base64 of varints: the form, both halves of the holder, the partition, the offset and
// a checksum. The checksum also covers the group and the topic's ID. It only detects mistakes,
// which a leader would not report for an offset that the other queue has already passed.
#include "gateway/queue/receipt.h"

#include <array>

#include "common/base/base64.h"
#include "common/base/bytes.h"
#include "common/base/crc32c.h"
#include "common/base/varint.h"

namespace gateway {
namespace {

constexpr std::uint64_t kReceiptForm = 1;

}  // namespace

std::string format_receipt(const Receipt& receipt, std::string_view group,
                           const base::Uuid& topic) {
  base::Bytes bytes;
  for (const std::uint64_t field :
       {kReceiptForm, receipt.holder.high, receipt.holder.low,
        static_cast<std::uint64_t>(receipt.partition), static_cast<std::uint64_t>(receipt.offset)})
    base::append_unsigned_varint(bytes, field);
  const std::string queue = topic.to_string().append(group);
  base::append_unsigned_varint(bytes, base::crc32c(bytes, base::crc32c(base::as_bytes(queue))));
  return base::to_base64_url(base::as_text(bytes));
}

std::optional<Receipt> parse_receipt(std::string_view text, std::string_view group,
                                     const base::Uuid& topic) {
  const auto bytes = base::from_base64_url(text);
  if (!bytes) return std::nullopt;
  base::BytesView rest = base::as_bytes(*bytes);
  std::array<std::uint64_t, 5> fields{};
  for (std::uint64_t& field : fields) {
    const std::size_t size = base::load_unsigned_varlong(rest, field);
    if (size == 0) return std::nullopt;
    rest = rest.subspan(size);
  }
  const auto [form, high, low, partition, offset] = fields;
  if (partition > INT32_MAX || offset >= INT64_MAX) return std::nullopt;
  const Receipt receipt{.holder = {high, low},
                        .partition = static_cast<std::int32_t>(partition),
                        .offset = static_cast<std::int64_t>(offset)};
  // The comparison checks the form and the checksum.
  if (format_receipt(receipt, group, topic) != text) return std::nullopt;
  return receipt;
}

}  // namespace gateway
