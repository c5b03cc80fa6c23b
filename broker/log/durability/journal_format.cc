#include "broker/log/durability/journal_format.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "broker/log/directories/partition_name.h"
#include "common/base/check.h"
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

// Returns the frame at the front as its header describes it, or nothing if it does not fit.
base::BytesView frame_at(base::BytesView bytes) {
  if (bytes.size() < kFrameHeader) return {};
  const std::size_t size = kFrameHeader + base::load_be<std::uint32_t>(&bytes[4]);
  return size <= bytes.size() ? bytes.first(size) : base::BytesView();
}

bool is_intact(base::BytesView frame) {
  return base::crc32c(frame.subspan(4)) == base::load_be<std::uint32_t>(frame.data());
}

// Returns the first frame's generation, or the second's if that is what the first one's checksum
// was computed over.
base::BytesView generation_of(base::BytesView half) {
  const base::BytesView first = frame_at(half);
  if (!first.empty() && !is_intact(first) && half.size() >= first.size() + kFrameHeader) {
    const base::BytesView second = half.subspan(first.size() + 8, 8);
    base::Bytes repaired(first.begin(), first.end());
    std::ranges::copy(second, repaired.begin() + 8);
    if (is_intact(repaired)) return second;
  }
  return half.subspan(8, 8);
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
  CHECK(generation != 0);  // 0 marks an empty half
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
  CHECK(to.size() - start == journal_frame_size(entries));
  base::store_be(&to[start], base::crc32c(base::BytesView(to).subspan(start + 4)));
}

JournalHalf read_journal_half(base::BytesView bytes) {
  JournalHalf half;
  if (bytes.size() < kFrameHeader || base::load_be<std::uint64_t>(&bytes[8]) == 0) return half;
  // Damage may have hit a frame's header, so the next frame is found by its generation. That number
  // is secret, which keeps records from imitating it.
  const std::string_view generation = base::as_text(generation_of(bytes));
  bool skipped = false;
  for (std::size_t at = 0; at + kFrameHeader <= bytes.size();) {
    const base::BytesView frame = frame_at(bytes.subspan(at));
    if (!frame.empty() && base::as_text(frame.subspan(8, 8)) == generation && is_intact(frame) &&
        read_entries(frame.subspan(kFrameHeader), half.entries)) {
      if (std::exchange(skipped, false)) ++half.damaged_frames;
      at += frame.size();
      continue;
    }
    skipped = true;
    const std::size_t next = base::as_text(bytes).find(generation, at + 9);
    if (next == std::string_view::npos) break;
    at = next - 8;
  }
  return half;
}

}  // namespace broker
