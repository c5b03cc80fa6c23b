// The bytes of a journal: two halves of frames of entries. Pure. docs/log_format.md.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"

namespace broker {

// Bytes of a segment's file, and their place.
struct JournalEntry {
  std::string_view folder;  // of the partition, in the log directory
  base::Offset segment;
  std::uint64_t position = 0;
  base::BytesView bytes;
};

std::size_t journal_frame_size(std::span<const JournalEntry> entries);
// `generation` is not 0, and is another one each time that a half is filled.
void append_journal_frame(base::Bytes& to, std::uint64_t generation,
                          std::span<const JournalEntry> entries);

struct JournalHalf {
  std::vector<JournalEntry> entries;  // they point into what was read
  std::size_t damaged_frames = 0;     // those with a good one behind them: no crash does that
};
// The frames of the first one's generation. Takes any bytes.
JournalHalf read_journal_half(base::BytesView bytes);

}  // namespace broker
