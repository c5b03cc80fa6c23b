// Takes over what Apache Kafka wrote before 0.11: a segment with messages of the formats 0 and 1 is
// written anew as batches, before its log is opened, so that nothing else has to know them.
// Offsets, timestamps, keys, values and codecs stay. A message becomes one batch: replicas that are
// written anew each for itself have the same batches. Blocks.
#pragma once

#include <cstdint>
#include <string>

#include "common/base/ids.h"
#include "common/io/disk.h"

namespace broker {

// The segment begins with such a message.
io::IoResult<bool> has_old_front(io::Disk& disk, const std::string& directory, base::Offset base);

// What to do with bytes that are neither a message nor a batch.
enum class Unreadable {
  kRefuse,    // EBADMSG; nothing is changed
  kCopy,      // with all behind them: recovery judges the end of a log
  kSetAside,  // the new segment ends there; a copy of the old one stays as damaged-old-*
};

// Leaves BASE.log.swap, durable, which Recovery gives its place. Positions in an index have 31
// bits: what would outgrow that is refused like damage (EBADMSG).
io::IoResult<void> renew_old_segment(io::Disk& disk, const std::string& directory,
                                     base::Offset base, Unreadable rule,
                                     std::uint64_t bytes_max = INT32_MAX);

}  // namespace broker
