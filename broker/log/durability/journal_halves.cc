#include "broker/log/durability/journal_halves.h"

#include <algorithm>
#include <array>
#include <bit>
#include <optional>
#include <string_view>

#include "broker/log/recovery/flipped_bit.h"
#include "common/base/check.h"
#include "common/base/crc32c.h"
#include "common/io/disk.h"

namespace broker {
namespace {

// A mark is a frame header with generation 0, followed by the generation that was retired. Every
// sector of the block has one, because an interrupted write may reach any of them.
constexpr std::size_t kSectorSize = 512;
constexpr std::size_t kGenerationAt = 8;
constexpr std::size_t kRetiredAt = 16;
constexpr std::size_t kMarkSize = 24;

std::optional<std::uint64_t> mark_at(base::BytesView half, std::size_t position) {
  if (half.size() < position + kMarkSize) return std::nullopt;
  const base::BytesView mark = half.subspan(position, kMarkSize);
  if (base::load_be<std::uint64_t>(&mark[kGenerationAt]) != 0 ||
      base::load_be<std::uint32_t>(mark.data()) != base::crc32c(mark.subspan(4))) {
    return std::nullopt;
  }
  return base::load_be<std::uint64_t>(&mark[kRetiredAt]);
}

// Returns the generation that the half has or last had, according to its first sector.
std::uint64_t stated_generation(base::BytesView half) {
  if (half.size() < kMarkSize) return 0;
  return mark_at(half, 0).value_or(base::load_be<std::uint64_t>(&half[kGenerationAt]));
}

// Records cannot imitate such a mark, because the generation is secret.
bool is_retired(base::BytesView half, std::uint64_t generation) {
  for (std::size_t at = 0; at < io::File::kBlock; at += kSectorSize) {
    if (mark_at(half, at) == generation) return true;
  }
  return false;
}

// A second frame is written only once the first one is durable. So one behind a mark means that the
// disk has lost a write. The halves take turns, so the generation is one of the next two.
JournalHalf read_behind_mark(base::BytesView half, std::uint64_t retired) {
  for (const std::uint64_t generation : {retired + 1, retired + 2}) {
    std::array<std::byte, sizeof generation> wanted{};
    base::store_be(wanted.data(), generation);
    const std::size_t at = base::as_text(half).find(base::as_text(wanted), kMarkSize);
    if (at == std::string_view::npos) continue;
    JournalHalf read = read_journal_half(half.subspan(at - kGenerationAt));
    if (read.entries.empty()) continue;
    ++read.damaged_frames;
    return read;
  }
  return {};
}

// A sector that was not written changes just one bit if it has only a few bytes of the frame, or if
// they are nearly all zeros.
bool may_be_unwritten(base::BytesView frame, std::size_t frame_position, std::size_t byte) {
  constexpr std::size_t kFewBytes = 8;
  const std::size_t into_sector = (frame_position + byte) % kSectorSize;
  const std::size_t start = byte - std::min(byte, into_sector);
  const std::size_t end = std::min(frame.size(), byte + kSectorSize - into_sector);
  const base::BytesView part = frame.first(end).subspan(start);
  return part.size() < kFewBytes ||
         std::ranges::all_of(part, [](std::byte it) { return it == std::byte{0}; });
}

// An interrupted write leaves out whole sectors, which hardly ever changes just one bit.
bool has_flipped_last_frame(base::BytesView half, const JournalHalf& read,
                            std::uint64_t generation) {
  std::size_t position = 0;
  if (!read.entries.empty()) {
    const base::BytesView last = read.entries.back().bytes;
    position = static_cast<std::size_t>(last.data() - half.data()) + last.size();
  }
  half = half.subspan(position);
  if (half.size() < kMarkSize) return false;
  const auto checksum = base::load_be<std::uint32_t>(half.data());
  const auto size = base::load_be<std::uint32_t>(&half[4]);
  const std::uint64_t difference = base::load_be<std::uint64_t>(&half[kGenerationAt]) ^ generation;
  if (std::popcount(difference) > 1) return false;
  const base::BytesView entries = half.subspan(kRetiredAt);
  for (int bit = 0; bit < 32 && difference == 0; ++bit) {
    const std::uint32_t other = size ^ (std::uint32_t{1} << bit);
    if (other > entries.size()) continue;
    std::array<std::byte, 12> header{};
    base::store_be(header.data(), other);
    base::store_be(&header[4], generation);
    if (base::crc32c(entries.first(other), base::crc32c(header)) == checksum) return true;
  }
  if (size > entries.size()) return false;
  const base::BytesView covered = half.subspan(4, kRetiredAt - 4 + size);
  const auto flipped = find_flipped_bit(covered, checksum, covered.size());
  return flipped && !may_be_unwritten(half.first(kRetiredAt + size), position,
                                      flipped->is_in_checksum ? 0 : 4 + flipped->byte);
}

JournalHalf read_beside(base::BytesView half, base::BytesView other_half) {
  if (const auto retired = mark_at(half, 0)) return read_behind_mark(half, *retired);
  const std::uint64_t generation = stated_generation(half);
  const std::uint64_t other = stated_generation(other_half);
  if (generation == 0) {
    const bool marks_empty_halves = (other >> 63) != 0;
    return {.damaged_frames = marks_empty_halves ? 1U : 0U};
  }
  if (is_retired(half, generation)) return {};
  JournalHalf read = read_journal_half(half);
  if (read.damaged_frames > 0) return read;
  // An interrupted write of the first frame leaves its header whole, or the mark.
  const bool is_garbled = read.entries.empty() && other != 0 &&
                          std::max(generation, other) - std::min(generation, other) > 1;
  if (is_garbled || has_flipped_last_frame(half, read, generation)) ++read.damaged_frames;
  return read;
}

}  // namespace

void mark_journal_half_empty(base::MutableBytes block, std::uint64_t generation) {
  CHECK(block.size() == io::File::kBlock);
  for (std::size_t at = 0; at + kSectorSize <= block.size(); at += kSectorSize) {
    const base::MutableBytes sector = block.subspan(at, kSectorSize);
    std::ranges::fill(sector, std::byte{0});
    base::store_be(&sector[kRetiredAt], generation);
    base::store_be(sector.data(), base::crc32c(sector.subspan(4, kMarkSize - 4)));
  }
}

std::array<JournalHalf, 2> read_journal(base::BytesView bytes) {
  const base::BytesView first = bytes.first(bytes.size() / 2);
  const base::BytesView second = bytes.subspan(bytes.size() / 2);
  return {read_beside(first, second), read_beside(second, first)};
}

}  // namespace broker
