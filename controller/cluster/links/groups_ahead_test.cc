#include "controller/cluster/links/test_links.h"

namespace controller::cluster {
namespace {

class GroupsAhead : public DecideLinks {
 protected:
  GroupsAhead() {
    link.groups = {"*"};
    update();
    sync(source_topic("t"));
  }

  const meta::Link& stored() const { return *image->link(link.name); }
  void catch_up_with(std::int64_t since) {
    auto request = sync_request();
    request.set_caught_up_with(since);
    sync(request);
  }
};

// Goal: an ordinary failover is no early one, even if the link gets a new mirror afterwards.
TEST_F(GroupsAhead, EndsWhenTheMirrorsHaveCaughtUp) {
  catch_up_with(stored().groups_ahead_since);
  ask(Action::FAILOVER);
  sync(source_topic("later"));
  EXPECT_NE(stored().groups_ahead_since, 0);
  EXPECT_EQ(stored().early_failover_at, 0);
}

// Goal: neither an outdated confirmation nor an update of the link hides an early failover.
TEST_F(GroupsAhead, OutlastsOldConfirmationsAndUpdates) {
  const std::int64_t first = stored().groups_ahead_since;
  auto request = sync_request();
  request.set_are_groups_ahead(true);
  sync(request);
  catch_up_with(first);
  update();
  ask(Action::FAILOVER);
  update();
  EXPECT_GT(stored().early_failover_at, first);
}

// Goal: first offsets are complete before the copy is, but not by an outdated confirmation.
TEST_F(GroupsAhead, TracksFirstOffsetsByThemselves) {
  auto request = sync_request();
  request.set_first_offsets_with(stored().first_offsets_since);
  sync(request);
  EXPECT_EQ(stored().first_offsets_since, 0);
  EXPECT_NE(stored().groups_ahead_since, 0);
  sync(source_topic("later"));
  sync(request);
  update();
  EXPECT_NE(stored().first_offsets_since, 0);
}

// Goal: consumers of a group that is added wait for its offsets, and a narrower selection stops
// none.
TEST_F(GroupsAhead, BeginsWhenAnUpdateMayAddGroups) {
  const auto awaits_offsets_after = [&](std::vector<std::string> groups,
                                        std::vector<std::string> excluded) {
    auto request = sync_request();
    request.set_first_offsets_with(stored().first_offsets_since);
    request.set_caught_up_with(stored().groups_ahead_since);
    sync(request);
    link.groups = std::move(groups);
    link.excluded_groups = std::move(excluded);
    update();
    EXPECT_EQ(stored().groups_ahead_since, stored().first_offsets_since);
    return stored().first_offsets_since != 0;
  };
  EXPECT_FALSE(awaits_offsets_after({"*"}, {"moved"}));
  EXPECT_TRUE(awaits_offsets_after({"*"}, {}));
  EXPECT_FALSE(awaits_offsets_after({"app*"}, {}));
  EXPECT_FALSE(awaits_offsets_after({}, {}));
  EXPECT_TRUE(awaits_offsets_after({"a"}, {}));
}

// Goal: a resync counts, because it may drop results.
TEST_F(GroupsAhead, BeginsWithAResync) {
  catch_up_with(stored().groups_ahead_since);
  report([](Status& status) { status.set_problem(Status::MISSED_TOMBSTONES); });
  EXPECT_EQ(stored().groups_ahead_since, 0);
  ask(Action::RESYNC);
  EXPECT_NE(stored().groups_ahead_since, 0);
}

}  // namespace
}  // namespace controller::cluster
