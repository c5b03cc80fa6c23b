// Checks the merging of state batches by examples, and on random input against a model that keeps
// one value for each offset.
#include "broker/share_state/state_batches.h"

#include <gtest/gtest.h>

#include <map>
#include <tuple>

#include "broker/share_state/limits.h"
#include "broker/share_state/record_codec.h"
#include "common/base/random.h"

namespace broker::share_state {
namespace {

using Batches = std::vector<StateBatch>;

StateBatch batch_of(std::int64_t first, std::int64_t last, std::int64_t state, std::int64_t count,
                    base::WallMs not_before_ms = 0) {
  return {base::Offset(first), base::Offset(last), static_cast<DeliveryState>(state),
          static_cast<std::int16_t>(count), not_before_ms};
}

TEST(StateBatches, CountWinsOverStateAndStateOverTime) {
  const Batches stored = {batch_of(0, 9, 2, 1)};
  EXPECT_EQ(merge(stored, Batches{batch_of(3, 4, 0, 2)}, {}),
            (Batches{batch_of(0, 2, 2, 1), batch_of(3, 4, 0, 2), batch_of(5, 9, 2, 1)}));
  EXPECT_EQ(merge(stored, Batches{batch_of(3, 4, 0, 1, 99)}, {}), stored);
  EXPECT_EQ(merge(Batches{batch_of(0, 1, 0, 1, 7)}, Batches{batch_of(1, 2, 0, 1)}, {}),
            (Batches{batch_of(0, 1, 0, 1, 7), batch_of(2, 2, 0, 1)}));
}

TEST(StateBatches, ImpossibleOnesAreInvalid) {
  EXPECT_TRUE(is_valid(batch_of(0, INT64_MAX - 1, 4, 0)));
  for (const StateBatch& each :
       {batch_of(-1, 0, 0, 0), batch_of(2, 1, 0, 0), batch_of(0, INT64_MAX, 0, 0),
        batch_of(0, 0, 5, 0), batch_of(0, 0, -1, 0), batch_of(0, 0, 0, -1)}) {
    EXPECT_FALSE(is_valid(each));
  }
}

TEST(StateBatches, MergeAgreesWithAValuePerOffset) {
  base::Random random(37);
  for (int round = 0; round < 300; ++round) {
    std::map<std::int64_t, std::tuple<std::int64_t, std::int64_t, base::WallMs>> model;
    Batches stored;
    for (std::int64_t start = 0; start < 12; start += random.between(1, 4)) {
      Batches changes;
      for (auto left = random.below(5); left > 0; --left) {
        const std::int64_t first = random.between(0, 30);
        const std::int64_t last = first + random.between(0, 8);
        const std::tuple value(random.between(0, 2), random.between(0, 2), random.between(0, 2));
        const auto [count, state, time] = value;
        changes.push_back(batch_of(first, last, state, count, time));
        for (std::int64_t at = first; at <= last; ++at) model[at] = std::max(model[at], value);
      }
      stored = merge(stored, changes, base::Offset(start));
      Batches expected;
      for (const auto& [at, value] : model) {
        if (at < start) continue;
        if (at > start && model.contains(at - 1) && model.at(at - 1) == value) {
          expected.back().last = base::Offset(at);
        } else {
          const auto [count, state, time] = value;
          expected.push_back(batch_of(at, at, state, count, time));
        }
      }
      ASSERT_EQ(stored, expected) << "round " << round;
    }
  }
}

TEST(StateBatches, RevisionWinsOverTime) {
  const Batches held = {batch_of(0, 0, 0, 1, 99)};
  Batches released = {batch_of(0, 0, 0, 1)};
  released[0].revision = 1;
  EXPECT_EQ(merge(held, released, {}), released);
  EXPECT_EQ(merge(released, held, {}), released);
}

TEST(StateBatches, BoundsTheReasonsAndKnowsTheSizeOfARecord) {
  Batches changes;
  for (std::int64_t at = 0; at < 200; at += 2) {
    changes.push_back({base::Offset(at),
                       base::Offset(at),
                       DeliveryState::kArchiving,
                       1,
                       2,
                       3,
                       4,
                       {5, 6},
                       std::string(1024, 'r')});
  }
  const State state{.batches = merge({}, changes, {})};
  const std::size_t kept = limits::kReasonBytesPerStateMax / 1024;
  EXPECT_EQ(state.batches.at(kept - 1), changes[kept - 1]);
  EXPECT_EQ(state.batches.at(kept).reason, "");
  const Record record = encode_update({}, 0, state);
  EXPECT_EQ(decode_record(record.key, record.value).value.state.batches, state.batches);
  EXPECT_LE(record.value->size() - encode_update({}, 0, {}).value->size(),
            encoded_size(state.batches));
}

}  // namespace
}  // namespace broker::share_state
