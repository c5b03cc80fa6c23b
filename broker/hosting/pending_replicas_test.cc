// Tests when replicas that cannot be served at once are reported and opened.
#include "broker/hosting/pending_replicas.h"

#include <gtest/gtest.h>

#include "common/meta/apply.h"
#include "proto/controller.pb.h"

namespace broker {
namespace {

using Opening = PendingReplicas::Opening;
using base::BrokerId;
using base::LeaderEpoch;

const ReplicaKey kKey{{1, 1}, 0};

// Broker 1's replica of the only partition.
class Pending : public testing::Test {
 protected:
  Pending() {
    proto::RecordBatch batch;
    auto* topic = batch.add_records()->mutable_topic();
    topic->set_name("t");
    meta::to_proto(kKey.first, topic->mutable_topic_id());
    auto* partition = batch.add_records()->mutable_partition();
    meta::to_proto(kKey.first, partition->mutable_topic_id());
    partition->set_leader(1);
    for (const int id : {1, 2}) {
      partition->add_replicas(id);
      partition->add_isr(id);
    }
    apply(batch);
  }
  void apply(const proto::RecordBatch& batch) {
    auto step = meta::apply_entry(image, base::Offset(++offset), 1, batch.SerializeAsString());
    ASSERT_TRUE(step.has_value()) << (step ? "" : step.error());
    image = step->image;
  }
  // Changes the leader and the ISR.
  void change(std::int32_t leader, const std::vector<std::int32_t>& isr, bool isr_lost = false) {
    proto::RecordBatch batch;
    auto* change = batch.add_records()->mutable_partition_change();
    meta::to_proto(kKey.first, change->mutable_topic_id());
    change->set_leader(leader);
    for (const std::int32_t id : isr) change->mutable_isr()->add_ids(id);
    change->set_isr_lost(isr_lost);
    apply(batch);
  }
  Opening opening() { return pending.opening_of(kKey, image->topic(kKey.first)->partitions[0]); }
  proto::HeartbeatRequest told() const {
    proto::HeartbeatRequest request;
    pending.describe(request, *image);
    return request;
  }

  meta::ImagePtr image = std::make_shared<const meta::Image>();
  std::int64_t offset = 0;
  PendingReplicas pending{BrokerId(1)};
};

// Goal: a damaged replica is copied again only once the metadata does not count on it.
TEST_F(Pending, DamagedReplicaStartsEmptyWhenOthersHaveAll) {
  EXPECT_EQ(opening(), Opening::kNormal);
  pending.add_damaged(kKey);
  EXPECT_EQ(opening(), Opening::kWait);
  EXPECT_EQ(told().damaged_size(), 1);
  change(2, {2});
  EXPECT_EQ(told().damaged_size(), 0);
  EXPECT_EQ(opening(), Opening::kCatchUp);
  pending.opened(kKey);
  EXPECT_TRUE(pending.empty());
  EXPECT_EQ(opening(), Opening::kNormal);
}

// Goal: the last one is opened with what can be read only after an election that came later than
// the news of its damage.
TEST_F(Pending, TheLastOneWaitsForAnElection) {
  pending.add_damaged(kKey);
  change(1, {1});
  EXPECT_EQ(opening(), Opening::kWait) << "elected before anybody knew";
  change(-1, {1}, true);
  EXPECT_EQ(opening(), Opening::kWait);
  EXPECT_EQ(told().damaged_size(), 1) << "an election may be allowed from now on";
  change(1, {1});
  EXPECT_EQ(opening(), Opening::kAcceptLoss);
  EXPECT_EQ(told().damaged_size(), 0) << "it would lose what it was just given";
}

// Goal: a log that knows later epochs or ids than the metadata is served once those have passed.
TEST_F(Pending, OneThatIsAheadWaitsForTheMetadata) {
  pending.add_ahead(kKey, {.leader_epoch = LeaderEpoch(2), .next_producer_id = 5});
  EXPECT_TRUE(pending.is_ahead(kKey));
  EXPECT_EQ(told().ahead(0).leader_epoch(), 2);
  EXPECT_EQ(told().producer_id(), 4);
  change(1, {1, 2});
  change(1, {1, 2});
  EXPECT_TRUE(pending.take_reached(*image).empty()) << "the ids are missing";
  proto::RecordBatch batch;
  batch.add_records()->mutable_producer_ids()->set_next_id(2000);
  apply(batch);
  EXPECT_EQ(told().ahead_size(), 0);
  EXPECT_EQ(pending.take_reached(*image), std::vector{kKey});
  EXPECT_TRUE(pending.empty());
}

// Goal: such a replica stays where writes would stop without it.
TEST_F(Pending, WornOneServesWhileMinInSyncNeedsIt) {
  pending.add_partly_damaged(kKey, 2);
  EXPECT_EQ(told().damaged_size(), 0);
  EXPECT_EQ(opening(), Opening::kNormal);
}

// Goal: a replica with a damaged old record gives way only while another one is in sync; if it is
// the last by the time that the metadata says so, it is served again, and nobody takes it for lost.
TEST_F(Pending, WornOneServesWhenItIsTheLast) {
  pending.add_partly_damaged(kKey);
  EXPECT_EQ(opening(), Opening::kWait);
  EXPECT_EQ(told().damaged_size(), 1);
  change(1, {1});
  EXPECT_EQ(told().damaged_size(), 0);
  EXPECT_EQ(opening(), Opening::kNormal);
  pending.opened(kKey);
  EXPECT_FALSE(pending.is_damaged(kKey));
  // Other replicas have all records, so this one is treated like any damaged replica.
  pending.add_partly_damaged(kKey);
  change(2, {2});
  EXPECT_EQ(opening(), Opening::kRecreate);
}

// Goal: a suspect replica is opened only once the metadata counts on another one in its place.
TEST_F(Pending, ASuspectOneLeavesTheIsrFirst) {
  change(1, {1, 2});
  pending.add_suspect(kKey);
  EXPECT_EQ(opening(), Opening::kWait);
  EXPECT_EQ(told().damaged_size(), 1);
  change(2, {2});
  EXPECT_EQ(told().damaged_size(), 0);
  EXPECT_EQ(opening(), Opening::kAcceptSuspect);
  pending.opened(kKey);
  EXPECT_TRUE(pending.empty());
}

// Goal: a suspect replica that is the best there is does not take its partition offline.
TEST_F(Pending, TheLastSuspectOneIsServed) {
  pending.add_suspect(kKey);
  change(1, {1});
  EXPECT_EQ(told().damaged_size(), 0);
  EXPECT_EQ(opening(), Opening::kAcceptSuspect);
}

}  // namespace
}  // namespace broker
