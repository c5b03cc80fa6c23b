#include "controller/cluster/partitions/large_change.h"

#include "controller/cluster/test_decide.h"

namespace controller::cluster {
namespace {

class LargeChange : public Decide {
 protected:
  static constexpr std::size_t kEntryBytes = 100;

  LargeChange() {
    for (const std::int32_t id : {1, 2}) boot(id);
    create_on("t", std::vector(10, std::vector{1}));
    create_on("u", std::vector(10, std::vector{1, 2}));
  }

  std::vector<proto::Record> fencing() const {
    return fence_broker(base::BrokerId(1), false, *image, settings);
  }
  void apply_first(const std::vector<proto::Record>& records, std::size_t entry_count) {
    const auto entries = split_change(records, kEntryBytes);
    for (std::size_t i = 0; i < entry_count; ++i) {
      EXPECT_LT(size_of(entries.at(i)), 2 * kEntryBytes);
      std::vector<proto::Record> entry;
      for (const proto::Record* each : entries[i]) entry.push_back(*each);
      apply(entry);
    }
  }
};

// Goal: wherever a fencing is interrupted, repeating it ends as one entry would have.
TEST_F(LargeChange, CanBeRepeatedAfterAnyEntry) {
  const meta::ImagePtr before = image;
  const auto records = fencing();
  apply(records);
  const meta::ImagePtr atomic = image;
  const std::size_t entry_count = split_change(records, kEntryBytes).size();
  ASSERT_GT(entry_count, 5U);
  for (std::size_t count = 1; count <= entry_count; ++count) {
    image = before;
    apply_first(records, count);
    EXPECT_EQ(image->broker(base::BrokerId(1))->fenced, count == entry_count);
    fence(1);
    EXPECT_TRUE(meta::difference(*atomic, *image).empty()) << count;
    EXPECT_TRUE(repair_leaders(*image, settings).empty());
  }
}

// Goal: a broker whose fencing was interrupted, and which is alive after all, leads again.
TEST_F(LargeChange, RepairsAnInterruptedFencing) {
  apply_first(fencing(), 1);
  ASSERT_EQ(partition().leader, meta::kNoBroker);
  apply(repair_leaders(*image, settings));
  EXPECT_EQ(partition().leader, base::BrokerId(1));
}

// Goal: a broker whose return was interrupted leads nothing while it is fenced.
TEST_F(LargeChange, RepairsAnInterruptedReturn) {
  fence(1);
  proto::HeartbeatRequest request;
  request.set_broker_id(1);
  request.set_broker_epoch(epoch_of(1));
  request.set_metadata_offset(offset);
  apply_first(heartbeat(request, *image, settings).records, 1);
  ASSERT_EQ(partition().leader, base::BrokerId(1));
  apply(repair_leaders(*image, settings));
  EXPECT_EQ(partition().leader, meta::kNoBroker);
}

// Goal: small changes and the creation of a topic stay atomic.
TEST_F(LargeChange, LeavesOtherChangesWhole) {
  EXPECT_EQ(split_change(fencing(), 1 << 20).size(), 1U);
  const auto creation = create_topics(create_request("v", 50), *image, settings, random, 0).records;
  EXPECT_EQ(split_change(creation, kEntryBytes).size(), 1U);
}

// Goal: an election of all partitions gives each its error code, but only the first a message.
TEST_F(LargeChange, BoundsTheMessagesOfAnElection) {
  create_on("v", std::vector(10'000, std::vector{1}));
  fence(1);
  proto::ElectLeadersRequest request;
  request.set_all(true);
  const auto reply = elect_leaders(request, *image, settings).reply;
  const proto::Error& first = reply.topics(2).partitions(0).error();
  const proto::Error& last = reply.topics(2).partitions(9999).error();
  EXPECT_EQ(last.code(), first.code());
  EXPECT_NE(first.message(), "");
  EXPECT_EQ(last.message(), "");
}

}  // namespace
}  // namespace controller::cluster
