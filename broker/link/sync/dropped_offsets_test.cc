// Lowers offsets for a resync, between two scripted clusters.
#include "broker/link/sync/dropped_offsets.h"

#include <gmock/gmock.h>

#include "broker/link/sync/test_link_clusters.h"

namespace broker {
namespace {

class OffsetsInAResync : public TestLinkClusters {
 protected:
  client::Try<void> lower() {
    return run(lower_dropped_offsets(local(), source(), here.link, {{{"t", 0}, 60}}));
  }
  std::int64_t offset(const std::string& group) { return ours.groups.at(group).offsets.at("t"); }
};

// Goal: only offsets that would skip records are lowered, and not below the source's.
TEST_F(OffsetsInAResync, AreLoweredToTheDroppedRecords) {
  here.link.groups = {"followed"};
  ours.groups = {{"ahead", {{{"t", 90}, {"other", 90}}}},
                 {"behind", {{{"t", 50}}, "Stable"}},
                 {"followed", {{{"t", 90}}}},
                 {"stopped", {.offsets = {{"t", 90}}, .leader_epoch = 3}}};
  there.groups = {{"ahead", {{{"t", 80}}}}, {"followed", {{{"t", 70}}}}};
  ASSERT_TRUE(lower());
  EXPECT_EQ(offset("ahead"), 60);
  EXPECT_EQ(offset("followed"), 70);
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

}  // namespace
}  // namespace broker
