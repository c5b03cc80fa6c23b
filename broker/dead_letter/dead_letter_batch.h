// Builds the record batches of dead letters, with the keys and values of the originals if those are
// wanted. That reads the source's log and blocks, so it must run away from the reactors.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "broker/dead_letter/dead_letter_writer.h"
#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/io/net.h"

namespace broker {

struct DeadLetterBatch {
  static constexpr std::uint32_t kOriginalsReadBytes = 256 << 10;

  struct Options {
    base::Offset from;  // The order has a record at or after this offset.
    base::WallMs now = 0;
    bool copies = false;
    std::size_t bytes_max = 0;   // A record that exceeds this alone loses its key and value.
    std::int32_t count_max = 0;  // This is at least 1.
    // These are the batches from the bucket that start with the first original, if it is there.
    std::optional<io::FileSlice> remote;
  };
  // Builds a batch of at least one dead letter. An original that retention or compaction has
  // removed, or that cannot be decoded, gets one without key and value. The error says why the log
  // could not be read. A batch ends before an original that must come from the bucket. If that is
  // the first one, the batch is empty and `end` is its offset.
  static std::expected<DeadLetterBatch, std::string> build(const DeadLetterOrder& order,
                                                           const Options& options);

  base::Bytes bytes;
  std::int32_t count = 0;
  base::Offset end;  // This is one past the offset of the last original.
};

}  // namespace broker
