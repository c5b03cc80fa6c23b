// Converts what Apache Kafka wrote before 0.11. A segment with messages of the formats 0 and 1 is
// rewritten as batches before its log is opened, so no other code has to know those formats.
// Offsets, timestamps, keys, values and codecs are kept. Each message becomes one batch, so
// replicas that are converted independently have the same batches. Both functions block.
#pragma once

#include <cstdint>
#include <string>

#include "common/base/ids.h"
#include "common/io/disk.h"

namespace broker {

// Returns whether the segment begins with a message of format 0 or 1.
io::IoResult<bool> starts_with_old_format(io::Disk& disk, const std::string& directory,
                                          base::Offset base);

// This says what happens to bytes that are neither a message nor a batch.
enum class Unreadable {
  kRefuse,    // the conversion fails with EBADMSG and changes nothing
  kCopy,      // they and all later bytes are copied, for recovery to judge
  kSetAside,  // the new segment ends there; the old one is kept as damaged-old-*
};

// Writes a durable BASE.log.swap, which Recovery renames to the segment. Positions in an index have
// 31 bits, so a result larger than `bytes_max` fails with EBADMSG, as damage does.
io::IoResult<void> convert_old_segment(io::Disk& disk, const std::string& directory,
                                       base::Offset base, Unreadable rule,
                                       std::uint64_t bytes_max = INT32_MAX);

}  // namespace broker
