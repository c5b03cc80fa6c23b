// Lowers offsets for a resync, between two scripted clusters.
#include "broker/link/sync/dropped_offsets.h"

#include <gmock/gmock.h>

#include "broker/link/sync/promoted_offsets.h"
#include "broker/link/sync/test_link_clusters.h"

namespace broker {
namespace {

class OffsetsInAResync : public TestLinkClusters {
 protected:
  client::Try<void> lower() { return run(lower_dropped_offsets(local(), {{{"t", 0}, 60}})); }
  std::int64_t offset(const std::string& group) { return ours.groups.at(group).offsets.at("t"); }
};

// Goal: only offsets that would skip records are lowered, whatever the source's are.
TEST_F(OffsetsInAResync, AreLoweredToTheDroppedRecords) {
  here.link.groups = {"followed"};
  ours.groups = {{"ahead", {{{"t", 90}, {"other", 90}}}},
                 {"behind", {{{"t", 50}}, "Stable"}},
                 {"followed", {{{"t", 90}}}},
                 {"stopped", {.offsets = {{"t", 90}}, .leader_epoch = 3}}};
  there.groups = {{"ahead", {{{"t", 80}}}}, {"followed", {{{"t", 70}}}}};
  ASSERT_TRUE(lower());
  EXPECT_EQ(offset("ahead"), 60);
  EXPECT_EQ(offset("followed"), 60);
  EXPECT_EQ(offset("stopped"), 60);
  EXPECT_EQ(ours.commit_count, 3);
}

// Goal: members, open transactions, a commit in between and a partial list all delay the resync.
TEST_F(OffsetsInAResync, DelayItWhileTheyCannotBeLowered) {
  ours.groups = {{"a", {.offsets = {{"t", 90}}, .state = "Stable", .leader_epoch = 3}},
                 {"b", {.offsets = {{"t", 1}}, .unstable = {"t"}}}};
  EXPECT_THAT(lower().error().what, testing::EndsWith(": a, b"));
  ours.groups = {{"a", {{{"t", 90}}}}};
  ours.before_commit = [this] { ours.groups["a"].offsets["t"] = 95; };
  EXPECT_FALSE(lower());
  EXPECT_TRUE(lower());
  EXPECT_EQ(offset("a"), 60);
  ours.list_groups_error = Code::kCoordinatorLoadInProgress;
  EXPECT_FALSE(lower());
}

// Goal: after the failover of a truncated mirror, only offsets from before it are lowered, once.
TEST_F(OffsetsInAResync, AreLoweredToThePromotion) {
  add_mirror("t");
  meta::Mirror mirror = here.mirror("t", meta::MirrorState::kFailedOver);
  mirror.promoted_epoch = base::LeaderEpoch(500);
  here.set_mirror("t", mirror);
  ours.groups = {{"followed", {.offsets = {{"t", 90}}, .marked = 90}},
                 {"old", {.offsets = {{"t", 90}}, .leader_epoch = 3}},
                 {"new", {.offsets = {{"t", 90}}, .leader_epoch = 500}},
                 {"unknown", {.offsets = {{"t", 90}}}}};
  PromotedOffsets promoted;
  ASSERT_TRUE(run(promoted.pass(*this, here.link, here.image)));
  EXPECT_EQ(ours.commit_count, 0) << "the mirror has lost nothing";
  here.elect_uncleanly("t");
  ASSERT_TRUE(run(promoted.pass(*this, here.link, here.image)));
  EXPECT_EQ(offset("followed"), ours.epoch_end);
  EXPECT_EQ(offset("old"), ours.epoch_end);
  EXPECT_EQ(ours.commit_count, 2);
  ours.groups["old"].offsets["t"] = 90;
  ASSERT_TRUE(run(promoted.pass(*this, here.link, here.image)));
  EXPECT_EQ(ours.commit_count, 2);
}

// Goal: without the source, the link lowers its own offsets on a truncated mirror, and no others.
TEST_F(OffsetsInAResync, AreLoweredBeforeAFailover) {
  add_mirror("t");
  here.elect_uncleanly("t");
  ours.groups = {{"followed", {.offsets = {{"t", 900}}, .marked = 900}},
                 {"reader", {.offsets = {{"t", 900}}, .leader_epoch = 3}}};
  PromotedOffsets promoted;
  ASSERT_TRUE(run(promoted.pass(*this, here.link, here.image)));
  EXPECT_EQ(ours.commit_count, 0);
  controller_offset = here.image->offset().value() + 1;
  ASSERT_TRUE(run(promoted.pass(*this, here.link, here.image, /*includes_mirrors=*/true)));
  EXPECT_EQ(ours.commit_count, 0) << "the leader may have been replaced";
  --controller_offset;
  ASSERT_TRUE(run(promoted.pass(*this, here.link, here.image, /*includes_mirrors=*/true)));
  EXPECT_LT(offset("followed"), 900);
  EXPECT_EQ(ours.groups.at("followed").marked, offset("followed"));
  EXPECT_EQ(offset("reader"), 900);
}

}  // namespace
}  // namespace broker
