#include "controller/node/state.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "common/meta/apply.h"

namespace controller {
namespace {

// The entry at `index` raises the next producer id to 1000 times one more than that.
raft::Entry numbered_entry(std::int64_t index) {
  proto::RecordBatch batch;
  batch.add_records()->mutable_producer_ids()->set_next_id((index + 1) * 1000);
  raft::Entry entry;
  entry.index = raft::Index(index);
  entry.term = raft::Term(1);
  entry.data = std::make_shared<const std::string>(batch.SerializeAsString());
  return entry;
}

// Goal: however many entries wait to be committed, two images are kept; and each commit still gives
// the image of its entry. Method: counts the images that anybody holds.
TEST(ControllerState, KeepsOnlyTheHeadAndTheCommittedImage) {
  State state;
  std::vector<std::weak_ptr<const meta::Image>> images;
  for (std::int64_t index = 0; index < 100; ++index) {
    ASSERT_TRUE(state.appended(numbered_entry(index)));
    images.push_back(state.head());
  }
  EXPECT_EQ(std::ranges::count_if(images, [](const auto& each) { return !each.expired(); }), 1);
  for (std::int64_t index = 0; index < 98; ++index) {
    ASSERT_TRUE(state.commit({numbered_entry(index)}));
    EXPECT_EQ(state.committed()->next_producer_id(), (index + 1) * 1000);
    EXPECT_EQ(state.head()->next_producer_id(), 100'000);
  }
  ASSERT_TRUE(state.commit({numbered_entry(98), numbered_entry(99), numbered_entry(100)}));
  EXPECT_EQ(state.committed(), state.head());
  EXPECT_EQ(state.head()->next_producer_id(), 101'000);
}

}  // namespace
}  // namespace controller
