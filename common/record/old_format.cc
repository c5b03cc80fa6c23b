#include "common/record/old_format.h"

#include <zlib.h>

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <vector>

#include "common/record/builder.h"

namespace record {
namespace {

// A message has an offset (int64), a size (int32), a CRC (uint32), a magic byte, an attributes
// byte, a timestamp (int64, only in format 1), and a key and a value that each follow an int32
// length.
constexpr std::size_t kSizeAt = 8;
constexpr std::size_t kCrcAt = 12;
constexpr std::size_t kMagicAt = 16;
constexpr std::size_t kAttributesAt = 17;
constexpr std::size_t kBodyAt = 18;
constexpr std::size_t kSmallest = 26;

struct Message {
  std::int64_t offset = 0;
  int magic = 0;
  int attributes = 0;
  std::int64_t timestamp = kNoTimestamp;
  std::optional<base::BytesView> key;
  std::optional<base::BytesView> value;

  int codec() const { return attributes & Attributes::kCodecMask; }
  TimestampType timestamp_type() const {
    const bool appended = magic == 1 && (attributes & Attributes::kLogAppendTime) != 0;
    return appended ? TimestampType::kLogAppendTime : TimestampType::kCreateTime;
  }
};

// Reads a length and that many bytes. A negative length means null.
bool take_sized(base::BytesView& rest, std::optional<base::BytesView>& out) {
  if (rest.size() < sizeof(std::int32_t)) return false;
  const auto size = base::load_be<std::int32_t>(rest.data());
  rest = rest.subspan(sizeof size);
  if (size < 0) return true;
  if (static_cast<std::size_t>(size) > rest.size()) return false;
  out = rest.first(static_cast<std::size_t>(size));
  rest = rest.subspan(static_cast<std::size_t>(size));
  return true;
}

// Removes a message from the front of `bytes`. Returns nothing if it is incomplete.
std::optional<Message> take_message(base::BytesView& bytes) {
  const auto size = old_message_size(bytes);
  if (!size || *size > bytes.size()) return std::nullopt;
  Message out;
  out.offset = base::load_be<std::int64_t>(bytes.data());
  out.magic = std::to_integer<int>(bytes[kMagicAt]);
  out.attributes = std::to_integer<int>(bytes[kAttributesAt]);
  base::BytesView rest = bytes.first(*size).subspan(kBodyAt);
  if (out.magic == 1) {
    out.timestamp = base::load_be<std::int64_t>(rest.data());
    rest = rest.subspan(sizeof out.timestamp);
  }
  if (!take_sized(rest, out.key) || !take_sized(rest, out.value)) return std::nullopt;
  bytes = bytes.subspan(*size);
  return out;
}

// Calculates XXH32 with seed 0 for fewer than 16 bytes, which is enough for an LZ4 frame header.
std::uint32_t xxh32_of_few(base::BytesView bytes) {
  constexpr std::array<std::uint32_t, 5> kPrimes = {2654435761u, 2246822519u, 3266489917u,
                                                    668265263u, 374761393u};
  std::uint32_t hash = kPrimes[4] + static_cast<std::uint32_t>(bytes.size());
  for (; bytes.size() >= 4; bytes = bytes.subspan(4)) {
    std::uint32_t word = 0;
    std::memcpy(&word, bytes.data(), sizeof word);  // The hash and the host are both little-endian.
    hash = std::rotl(hash + (word * kPrimes[2]), 17) * kPrimes[3];
  }
  for (const std::byte byte : bytes) {
    const auto number = std::to_integer<std::uint32_t>(byte);
    hash = std::rotl(hash + (number * kPrimes[4]), 11) * kPrimes[0];
  }
  hash = (hash ^ (hash >> 15)) * kPrimes[1];
  hash = (hash ^ (hash >> 13)) * kPrimes[2];
  return hash ^ (hash >> 16);
}

// In format 0, Kafka includes the magic number in the checksum of an LZ4 frame header. This
// function corrects the checksum.
base::Bytes with_correct_lz4_header(base::BytesView frame) {
  constexpr std::size_t kFlagsAt = 4;
  constexpr std::byte kHasContentSize{0x08};
  base::Bytes out(frame.begin(), frame.end());
  if (out.size() <= kFlagsAt) return out;
  const std::size_t size = (out[kFlagsAt] & kHasContentSize) != std::byte{0} ? 10 : 2;
  if (out.size() <= kFlagsAt + size) return out;
  const std::uint32_t hash = xxh32_of_few(base::BytesView(out).subspan(kFlagsAt, size));
  out[kFlagsAt + size] = static_cast<std::byte>(hash >> 8);
  return out;
}

// Inside a compressed message of format 1, offsets are relative to the first, and the outer message
// has the last offset. Some versions of librdkafka left 0 there.
std::optional<std::int64_t> first_offset(const Message& outer, const Message& last) {
  if (outer.magic == 0 || outer.offset == 0) return 0;
  if (outer.offset < last.offset) return std::nullopt;
  return outer.offset - last.offset;
}

using Renewed = std::expected<base::Bytes, std::string_view>;

Renewed finish(BatchBuilder& builder) {
  base::Bytes batch = builder.build();
  if (!BatchView::parse(batch)) return std::unexpected("its offset is too large");
  return batch;
}

Renewed renew_compressed(const Message& outer, std::size_t limit) {
  const auto codec = static_cast<Codec>(outer.codec());
  if (outer.codec() > static_cast<int>(Codec::kLz4)) {
    return std::unexpected("its compression codec is not valid for its message format");
  }
  if (!outer.value) return std::unexpected("it is compressed and has no value");
  const bool odd_head = outer.magic == 0 && codec == Codec::kLz4;
  const auto section = odd_head ? decompress(codec, with_correct_lz4_header(*outer.value), limit)
                                : decompress(codec, *outer.value, limit);
  if (!section) return std::unexpected(to_string(section.error()));
  std::vector<Message> messages;
  for (base::BytesView rest = *section; auto message = take_message(rest);) {
    if (message->codec() != 0) return std::unexpected("it is compressed twice");
    messages.push_back(*message);
  }
  if (messages.empty()) return std::unexpected("it is compressed and holds no message");
  const auto base = first_offset(outer, messages.back());
  if (!base) return std::unexpected("its offset is below those inside it");
  const std::int64_t first = messages.front().offset;
  BatchBuilder batch({.base_offset = base::Offset(*base + first),
                      .codec = codec,
                      .timestamp_type = outer.timestamp_type()});
  std::int64_t next = 0;
  for (const Message& message : messages) {
    const std::int64_t delta = message.offset - first;
    if (delta < next || delta >= INT32_MAX)
      return std::unexpected("its offsets are not increasing");
    next = delta + 1;
    const bool appended = outer.timestamp_type() == TimestampType::kLogAppendTime;
    batch.add_at(static_cast<std::int32_t>(delta), appended ? outer.timestamp : message.timestamp,
                 message.key, message.value);
  }
  return finish(batch);
}

}  // namespace

std::optional<std::size_t> old_message_size(base::BytesView bytes) {
  if (bytes.size() < kOldMessageHead) return std::nullopt;
  const auto magic = std::to_integer<int>(bytes[kMagicAt]);
  const auto size = base::load_be<std::int32_t>(bytes.data() + kSizeAt);
  const std::size_t smallest = magic == 1 ? kSmallest + sizeof(std::int64_t) : kSmallest;
  if (magic > 1 || base::load_be<std::int64_t>(bytes.data()) < 0 || size < 0) return std::nullopt;
  const std::size_t whole = kCrcAt + static_cast<std::size_t>(size);
  return whole < smallest ? std::nullopt : std::optional(whole);
}

bool is_old_message(base::BytesView bytes) {
  const auto size = old_message_size(bytes);
  if (!size || *size > bytes.size()) return false;
  const auto body = bytes.subspan(kMagicAt, *size - kMagicAt);
  const auto crc =
      crc32(0, reinterpret_cast<const Bytef*>(body.data()), static_cast<uInt>(body.size()));
  return crc == base::load_be<std::uint32_t>(bytes.data() + kCrcAt);
}

std::expected<base::Bytes, std::string_view> upconvert_old_message(base::BytesView bytes,
                                                                   std::size_t limit) {
  if (!is_old_message(bytes)) return std::unexpected("it is corrupt");
  const auto message = take_message(bytes);
  if (!message) return std::unexpected("its length fields are inconsistent");
  if (message->codec() != 0) return renew_compressed(*message, limit);
  BatchBuilder batch(
      {.base_offset = base::Offset(message->offset), .timestamp_type = message->timestamp_type()});
  batch.add(message->timestamp, message->key, message->value);
  return finish(batch);
}

}  // namespace record
