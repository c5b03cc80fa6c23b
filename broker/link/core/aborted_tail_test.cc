// Reads what one producer has appended at a source since a promotion.
#include "broker/link/core/aborted_tail.h"

#include <gtest/gtest.h>

#include <string_view>

#include "common/record/builder.h"
#include "common/record/control.h"

namespace broker {
namespace {

// Each character is an offset: t is a record, + and - are markers, and a dot is a gap. The
// transaction that begins at offset 0 is aborted.
AbortedTail aborted_tail_of(std::string_view log) {
  const base::ProducerId producer(7);
  const base::ProducerEpoch epoch(0);
  base::Bytes bytes;
  for (std::int64_t next = 0; const char sign : log) {
    const base::Offset at(next++);
    record::BatchBuilder builder({.base_offset = at,
                                  .transactional = true,
                                  .producer_id = producer,
                                  .producer_epoch = epoch,
                                  .base_sequence = 0});
    builder.add(0, std::nullopt, std::nullopt);
    const base::Bytes batch =
        sign == 't' ? builder.build()
                    : record::build_end_txn_marker({.commit = sign == '+'}, producer, epoch, 0, at,
                                                   base::LeaderEpoch(0));
    if (sign != '.') bytes.insert(bytes.end(), batch.begin(), batch.end());
  }
  wire::FetchResponse::PartitionData answer;
  answer.aborted_transactions.emplace().push_back({producer.value(), 0});
  answer.records.bytes = bytes;
  AbortedTail tail{0, 0};
  tail.extend(answer);
  return tail;
}

// Goal: the tail ends at a committed record, a commit marker or a gap.
TEST(AbortedTails, EndAtWhatMayBeAResult) {
  for (const auto& [log, end] :
       {std::pair("-", 1), {"tt-", 3}, {"t-t+", 2}, {"+", 0}, {"-.-", 1}}) {
    EXPECT_EQ(aborted_tail_of(log).end, end) << log;
    EXPECT_EQ(aborted_tail_of(log).is_final, end < std::ssize(std::string_view(log))) << log;
  }
}

}  // namespace
}  // namespace broker
