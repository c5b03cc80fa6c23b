// Tests use this to write to a journal without a flusher.
#pragma once

#include <span>

#include "broker/log/durability/journal.h"

namespace broker::test {

inline io::IoResult<bool> write_frame(Journal& journal, const Journal::Frame& frame) {
  if (frame.sectors.empty()) return true;
  return journal.finish(frame.generation,
                        frame.is_in_first_block
                            ? journal.write(frame)
                            : frame.file->write_through(frame.sectors, frame.position));
}

// Returns false if the journal declines the batches.
inline io::IoResult<bool> write_to(Journal& journal, std::span<const FlushBatch> batches) {
  const auto frame = journal.prepare(batches, journal.release_count());
  return frame ? write_frame(journal, *frame) : false;
}

}  // namespace broker::test
