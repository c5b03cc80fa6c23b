// These functions tell an empty half of a journal from one whose first block was destroyed, and a
// damaged last frame from an interrupted write. They are pure. See docs/internals/log_format.md.
//
// Release f734dc8 empties a half with zeros and ignores all of this, so each release reads what the
// other one wrote.
#pragma once

#include <array>
#include <cstdint>

#include "broker/log/durability/journal_format.h"
#include "common/base/bytes.h"

namespace broker {

// Returns the generation before a journal's first one. Its top bit says that empty halves are
// marked.
inline std::uint64_t initial_journal_generation(std::uint64_t secret) {
  return (std::uint64_t{1} << 63) | (secret >> 2);
}

// Makes `block` the first block of an empty half, which has no frames after those of `generation`.
void mark_journal_half_empty(base::MutableBytes block, std::uint64_t generation);

// Reads a whole journal. Any input is safe.
std::array<JournalHalf, 2> read_journal(base::BytesView bytes);

}  // namespace broker
