#include "broker/log/journal_format.h"

#include <utility>

#include "broker/log/partition_name.h"
#include "common/base/crc32c.h"

namespace broker {
namespace {

constexpr std::size_t kFrameHeader = 4 + 4 + 8;      // checksum, size of the entries, generation
constexpr std::size_t kEntryHeader = 8 + 4 + 4 + 2;  // segment, position, sizes of bytes and folder

template <class T>
void append_number(base::Bytes& to, T number) {
  to.resize(to.size() + sizeof number);
  base::store_be(to.data() + to.size() - sizeof number, number);
}

bool read_entries(base::BytesView rest, std::vector<JournalEntry>& entries) {
  while (rest.size() >= kEntryHeader) {
    const std::size_t size = base::load_be<std::uint32_t>(&rest[12]);
    const std::size_t name = base::load_be<std::uint16_t>(&rest[16]);
    if (rest.size() < kEntryHeader + name + size) return false;
    const JournalEntry entry{.folder = base::as_text(rest.subspan(kEntryHeader, name)),
                             .segment = base::Offset(base::load_be<std::int64_t>(rest.data())),
                             .position = base::load_be<std::uint32_t>(&rest[8]),
                             .bytes = rest.subspan(kEntryHeader + name, size)};
    if (entry.folder.contains('/') || !PartitionName::parse(entry.folder) ||
        entry.segment.value() < 0)
      return false;
    entries.push_back(entry);
    rest = rest.subspan(kEntryHeader + name + size);
  }
  return rest.empty();
}

}  // namespace

std::size_t journal_frame_size(std::span<const JournalEntry> entries) {
  std::size_t size = kFrameHeader;
  for (const JournalEntry& entry : entries)
    size += kEntryHeader + entry.folder.size() + entry.bytes.size();
  return size;
}

void append_journal_frame(base::Bytes& to, std::uint64_t generation,
                          std::span<const JournalEntry> entries) {
  const std::size_t start = to.size();
  append_number(to, std::uint32_t{0});
  append_number(to, static_cast<std::uint32_t>(journal_frame_size(entries) - kFrameHeader));
  append_number(to, generation);
  for (const JournalEntry& entry : entries) {
    append_number(to, entry.segment.value());
    append_number(to, static_cast<std::uint32_t>(entry.position));
    append_number(to, static_cast<std::uint32_t>(entry.bytes.size()));
    append_number(to, static_cast<std::uint16_t>(entry.folder.size()));
    for (const base::BytesView part : {base::as_bytes(entry.folder), entry.bytes}) {
      to.insert(to.end(), part.begin(), part.end());
    }
  }
  base::store_be(&to[start], base::crc32c(base::BytesView(to).subspan(start + 4)));
}

JournalHalf read_journal_half(base::BytesView bytes) {
  JournalHalf half;
  if (bytes.size() < kFrameHeader) return half;
  const auto generation = base::load_be<std::uint64_t>(&bytes[8]);
  std::size_t bad = 0;
  while (generation != 0 && bytes.size() >= kFrameHeader &&
         base::load_be<std::uint64_t>(&bytes[8]) == generation) {
    const std::size_t size = kFrameHeader + base::load_be<std::uint32_t>(&bytes[4]);
    if (size > bytes.size()) break;
    const base::BytesView frame = bytes.first(size);
    if (base::crc32c(frame.subspan(4)) == base::load_be<std::uint32_t>(frame.data()) &&
        read_entries(frame.subspan(kFrameHeader), half.entries)) {
      half.damaged_frames += std::exchange(bad, 0);
    } else {
      ++bad;
    }
    bytes = bytes.subspan(size);
  }
  return half;
}

}  // namespace broker
