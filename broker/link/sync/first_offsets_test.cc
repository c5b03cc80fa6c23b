// Asks whether the group "g" is about to get an offset, from a scripted source.
#include "broker/link/sync/first_offsets.h"

#include "broker/link/sync/test_link_clusters.h"

namespace broker {
namespace {

class LinkFirstOffsets : public TestLinkClusters {
 protected:
  LinkFirstOffsets() {
    add_mirror("first");
    add_mirror("later");
  }

  io::Task<bool> ask(FirstOffsetQuery query) {
    bool is_expected = false;
    co_await expect_first_offset(*this, &query, &is_expected);
    co_return is_expected;
  }
  bool expects(const std::string& topic, const meta::ImagePtr& image = nullptr) {
    FirstOffsetQuery query{.image = image ? image : here.image, .link = "old", .group = "g"};
    query.add({topic, 0});
    return run(ask(query));
  }
};

// Goal: only a followed group waits, for an offset that the source has in a present mirror.
TEST_F(LinkFirstOffsets, ExpectsWhatTheLinkWillCopy) {
  there.groups["g"].offsets = {{"later", 5}, {"own", 5}, {"absent", 5}};
  here.add_topic("own");
  for (const char* topic : {"first", "own", "absent"}) EXPECT_FALSE(expects(topic)) << topic;
  EXPECT_TRUE(expects("later"));
  there.groups["g"].unstable = {"later"};
  EXPECT_TRUE(expects("later"));
  here.set_mirror("later", TestLinkImage::mirror("later", meta::MirrorState::kFailedOver));
  EXPECT_FALSE(expects("later"));
  there.groups["g"].offsets["first"] = 5;
  here.link.excluded_groups = {"g"};
  here.store_link();
  EXPECT_FALSE(expects("first"));
}

// Goal: silence does not count as no offset, until the link has copied all first offsets.
TEST_F(LinkFirstOffsets, WaitsForASilentSourceOnlyWhileOffsetsMayBeMissing) {
  there.groups["g"].error = wire::ErrorCode::kCoordinatorLoadInProgress;
  here.finalize();
  EXPECT_FALSE(expects("later"));
  here.link.first_offsets_since = 7;
  here.store_link();
  EXPECT_TRUE(expects("later"));
  there.groups["g"].error = wire::ErrorCode::kGroupAuthorizationFailed;
  EXPECT_FALSE(expects("later"));
}

// Goal: a group that is added after a promotion waits too, but none does after a failover.
TEST_F(LinkFirstOffsets, WaitsInAPromotedTopicOnlyWhileOffsetsMayBeMissing) {
  there.groups["g"].offsets["later"] = 5;
  here.finalize();
  here.set_mirror("later", TestLinkImage::mirror("later", meta::MirrorState::kPromoted));
  EXPECT_FALSE(expects("later"));
  here.link.first_offsets_since = 7;
  here.store_link();
  EXPECT_TRUE(expects("later"));
  here.set_mirror("later", TestLinkImage::mirror("later", meta::MirrorState::kFailedOver));
  EXPECT_FALSE(expects("later"));
}

// Goal: before that can be stored, silence stops a moved group, but not a new one.
TEST_F(LinkFirstOffsets, JudgesByTheOffsetsHereBeforeFinalization) {
  there.groups["g"].error = wire::ErrorCode::kCoordinatorLoadInProgress;
  EXPECT_FALSE(expects("later"));
  ours.groups["g"].offsets["first"] = 3;
  EXPECT_TRUE(expects("later"));
}

// Goal: a broker with old metadata does not take a new mirror for a topic that does not exist.
TEST_F(LinkFirstOffsets, AsksTheControllerAboutUnknownTopics) {
  const meta::ImagePtr before = here.image;
  add_mirror("newest");
  EXPECT_TRUE(expects("newest", before));
  EXPECT_FALSE(expects("absent", before));
  is_cut_off = true;
  EXPECT_TRUE(expects("absent", before));
}

}  // namespace
}  // namespace broker
