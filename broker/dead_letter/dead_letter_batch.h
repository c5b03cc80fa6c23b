// Builds the record batches of dead letters, with copies of the originals if those are
// wanted. That reads the source's log and blocks, so it must run away from the reactors.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "broker/dead_letter/dead_letter_writer.h"
#include "broker/partition/partition.h"
#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/io/net.h"

namespace broker {

struct DeadLetterBatch {
  static constexpr std::uint32_t kOriginalsReadBytes = 256 << 10;

  // Batches, and the aborted transactions that overlap them if they are below the last stable
  // offset.
  struct Originals {
    io::FileSlice bytes;
    std::vector<AbortedTxn> aborted;
    bool is_stable = true;
  };
  struct Options {
    base::Offset from;  // The order has a record at or after this offset.
    base::WallMs now = 0;
    bool copies = false;
    bool has_fingerprints = false;
    bool has_reasons = true;
    // A record gets no copy if it exceeds this alone, even when it is compressed.
    std::size_t bytes_max = 0;
    std::int32_t count_max = 0;  // This is at least 1.
    // These are the batches from the bucket that start with the first original, if it is there.
    std::optional<Originals> remote;
    std::string topic;                 // The batch is for this topic.
    bool may_be_dead_letters = false;  // The originals come from a dead-letter topic.
  };
  // What the original at `end` needs before its dead letter can be built.
  enum class Need : std::uint8_t { kNothing, kStableFromBucket, kUnstableFromBucket };

  // An original that retention or compaction has removed, or that cannot be decoded, gets a dead
  // letter without a copy. The error says why the log could not be read. The batch is empty only if
  // it has a need, or if all originals have been in the topic before.
  static std::expected<DeadLetterBatch, std::string> build(const DeadLetterOrder& order,
                                                           const Options& options);

  base::Bytes bytes;
  std::int32_t count = 0;
  std::int32_t copied_count = 0;
  base::Offset end;  // The order's records below this offset are done once the batch is written.
  Need need = Need::kNothing;
  // So many originals are dead letters that have been in the topic before, and get no further one.
  std::int32_t circling_count = 0;
};

}  // namespace broker
