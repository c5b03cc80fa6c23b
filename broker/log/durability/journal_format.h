// Encodes and decodes the frames in a half of the journal. The functions are pure. See
// docs/internals/log_format.md.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"

namespace broker {

// An entry holds bytes of a segment's file and says where they belong.
struct JournalEntry {
  std::string_view folder;  // the name of the partition's directory
  base::Offset segment;
  std::uint64_t position = 0;
  base::BytesView bytes;
};

std::size_t journal_frame_size(std::span<const JournalEntry> entries);
// `generation` must not be 0, and must change each time that a half is filled again.
void append_journal_frame(base::Bytes& to, std::uint64_t generation,
                          std::span<const JournalEntry> entries);

struct JournalHalf {
  std::vector<JournalEntry> entries;  // these point into the bytes that were read
  // This counts damage that is followed by an intact frame, which no crash can cause.
  std::size_t damaged_frames = 0;
};
// Reads the frames that have the generation of the first frame. Any input is safe.
JournalHalf read_journal_half(base::BytesView bytes);

}  // namespace broker
