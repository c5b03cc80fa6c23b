// Builds remote segments for tests: their batches, their indexes and their entries of a manifest.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/log/segments/index_tail.h"
#include "broker/producer/aborted.h"
#include "broker/producer/producer_states.h"
#include "broker/tier/core/manifest.h"
#include "common/base/crc32c.h"
#include "common/record/builder.h"

namespace broker::tier::test {

struct TestBatch {
  base::Offset start;
  base::Offset end;
  std::uint64_t position = 0;
  base::Bytes bytes;
};

// The record at offset n has the timestamp 10 n.
struct TestSegment {
  explicit TestSegment(base::Offset start) : entry{.start = start, .end = start} {}

  void add(std::int32_t count, std::size_t value_bytes) {
    record::BatchBuilder builder({.base_offset = entry.end, .leader_epoch = base::LeaderEpoch(0)});
    for (std::int32_t i = 0; i < count; ++i) {
      builder.add(10 * (entry.end.value() + i), std::nullopt, base::Bytes(value_bytes));
    }
    const TestBatch& batch =
        batches.emplace_back(entry.end, entry.end + count, log.size(), builder.build());
    entry.max_timestamp = 10 * (batch.end.value() - 1);
    if (batch.position > 0) {
      const auto relative = static_cast<std::int32_t>(batch.end - entry.start - 1);
      OffsetEntry{relative, static_cast<std::int32_t>(batch.position)}.encode(offsets);
      TimeEntry{entry.max_timestamp, relative}.encode(times);
    }
    log += base::as_text(batch.bytes);
    entry.end = batch.end;
    entry.size = log.size();
  }

  // Returns the .indexes object, and notes its layout in `entry`.
  std::string indexes() {
    std::string object;
    const auto append = [&](const base::Bytes& bytes) {
      object += base::as_text(bytes);
      const auto size = static_cast<std::uint32_t>(bytes.size());
      return IndexRange{static_cast<std::uint32_t>(object.size()) - size, size,
                        base::crc32c(bytes)};
    };
    entry.indexes = {append(offsets), append(times), append(producers), append({}),
                     append(aborted)};
    return object;
  }

  RemoteSegment entry;
  std::vector<TestBatch> batches;
  std::string log;
  base::Bytes offsets;
  base::Bytes times;
  base::Bytes producers = ProducerStates(ProducerStates::Options{}).encode_snapshot();
  base::Bytes aborted;
};

}  // namespace broker::tier::test
