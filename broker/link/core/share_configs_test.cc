#include "broker/link/core/share_configs.h"

#include <gmock/gmock.h>

#include "broker/link/core/test_link_image.h"
#include "common/config/share_group_config.h"

namespace broker {
namespace {

class LinkShareConfigs : public testing::Test, protected TestLinkImage {
 protected:
  static constexpr const char* kTopic = config::kDeadLetterTopicKey;
  static constexpr const char* kUser = config::kDeadLetterPrincipalKey;
  static constexpr const char* kCopies = config::kDeadLetterCopyKey;
  static constexpr const char* kCopyUser = config::kCopyPrincipalKey;
  using Configs = meta::Configs;

  LinkShareConfigs() { finalize(); }

  // Runs one pass, in which the value "bad" is refused. Returns the configs without the checksums.
  Configs follow(const Configs& source, bool has_members = false) {
    ShareConfigCopy copy(link, *image, {source, default_keys}, here);
    if (has_members) copy.on_moved();
    for (Configs change; !(change = copy.next_change()).empty();) {
      if (std::ranges::any_of(change, [](const auto& each) { return each.second == "bad"; })) {
        if (!copy.on_refused(change)) break;
        continue;
      }
      copy.on_applied(change);
      for (const auto& [key, value] : change) here[key] = value;
    }
    std::erase_if(here, [](const auto& each) { return each.second.empty(); });
    differing = copy.differing_keys();
    Configs shown = here;
    shown.erase(config::kCopiedConfigsKey);
    return shown;
  }

  Configs here;
  std::set<std::string> default_keys;
  std::vector<std::string> differing;
};

// Goal: changes, restrictions and deletions arrive, and leave nothing behind.
TEST_F(LinkShareConfigs, FollowTheSource) {
  for (const Configs& source :
       {Configs{{"a", "1"}, {"b", "2"}, {kTopic, "dlq.a"}, {kCopies, "true"}},
        Configs{{"a", "3"}, {kTopic, "dlq.a"}, {kCopies, "true"}, {kCopyUser, "User:c"}},
        Configs{{kTopic, "dlq.b"}, {kUser, "User:a"}}, Configs{}}) {
    EXPECT_EQ(follow(source), source);
    EXPECT_TRUE(differing.empty());
    EXPECT_EQ(has_copied_configs(link, here), !source.empty());
  }
  EXPECT_TRUE(here.empty());
}

// Goal: what a user has set, changed or deleted here stays, until it is given back.
TEST_F(LinkShareConfigs, KeepWhatAUserHasChosen) {
  here = {{"a", "1"}};
  follow({{"a", "1"}, {"b", "1"}, {"c", "1"}});
  here["b"] = "5";
  here.erase("c");
  EXPECT_EQ(follow({{"b", "2"}, {"c", "2"}}), (Configs{{"a", "1"}, {"b", "5"}}));
  EXPECT_THAT(differing, testing::ElementsAre("a", "b", "c"));
  here["b"] = "2";
  follow({{"b", "2"}});
  EXPECT_EQ(follow({{"b", "3"}}), (Configs{{"a", "1"}, {"b", "3"}}));
}

// Goal: a user who changes the copies here does not keep the source's earlier principal that way.
TEST_F(LinkShareConfigs, RestrictDeadLettersWhoseCopiesAUserHasChanged) {
  follow({{kTopic, "dlq.a"}, {kCopies, "true"}});
  here[kUser] = config::kUnrestrictedPrincipal;
  here[kCopyUser] = "User:c";
  EXPECT_EQ(
      follow({{kTopic, "dlq.a"}, {kUser, "User:a"}, {kCopies, "true"}}),
      (Configs{{kTopic, "dlq.a"}, {kUser, "User:a"}, {kCopies, "true"}, {kCopyUser, "User:c"}}));
}

// Goal: the source's users lend their permissions to nothing that was chosen here.
TEST_F(LinkShareConfigs, GiveDeadLettersNoFurtherPermissions) {
  for (const Configs& ours :
       {Configs{{kTopic, "dlq.a"}, {kUser, "User:b"}}, Configs{{kCopies, "true"}}}) {
    here = ours;
    EXPECT_EQ(follow({{kTopic, "dlq.a"}, {kUser, "User:a"}, {kCopies, "true"}}), ours);
  }
}

// Goal: the earlier copy goes if the source's new topic is refused, or belongs to this cluster.
TEST_F(LinkShareConfigs, DeleteWhatCannotFollow) {
  add_topic("dlq.own");
  for (const char* name : {"bad", "dlq.own"}) {
    follow({{kTopic, "dlq.a"}, {kCopies, "true"}});
    EXPECT_EQ(follow({{kTopic, name}, {kCopies, "true"}, {"z", "1"}}), (Configs{{"z", "1"}}));
    EXPECT_THAT(differing, testing::ElementsAre(kCopies, kTopic));
  }
}

TEST_F(LinkShareConfigs, FollowOnlyOneSource) {
  follow({{"a", "1"}});
  link.source_cluster_id = "other";
  EXPECT_EQ(follow({{"b", "1"}}), (Configs{{"a", "1"}}));
}

TEST_F(LinkShareConfigs, IgnoreTheChecksumsOfADeletedLink) {
  link.source_cluster_id = "deleted";
  follow({{"a", "1"}});
  link.source_cluster_id = "source";
  EXPECT_EQ(follow({{"b", "1"}}), (Configs{{"a", "1"}, {"b", "1"}}));
}

TEST_F(LinkShareConfigs, LeaveTheDeadLettersOfAnotherLink) {
  add_topic("dlq.a", mirror("dlq.a"));
  const Configs source{{kTopic, "dlq.a"}};
  follow(source);
  link.name = "second";
  EXPECT_EQ(follow(source), source);
}

// Goal: clearing up the source changes nothing, even while the workers pause. Restrictions follow.
TEST_F(LinkShareConfigs, StayWithAGroupThatHasMoved) {
  const Configs source{{"a", "1"}, {kTopic, "dlq.a"}, {kCopies, "true"}};
  follow(source);
  follow(source, true);
  EXPECT_EQ(follow({}), source);
  EXPECT_EQ(follow({{kTopic, "dlq.a"}, {kUser, "User:a"}}),
            (Configs{{"a", "1"}, {kTopic, "dlq.a"}, {kUser, "User:a"}}));
}

TEST_F(LinkShareConfigs, GiveAMovedGroupNoDefaultsAndKeepItsUsers) {
  const Configs source{
      {"a", "10"}, {kTopic, "dlq.a"}, {kUser, "User:a"}, {kCopies, "true"}, {kCopyUser, "User:c"}};
  follow(source);
  default_keys = {"a"};
  EXPECT_EQ(follow({{"a", "2"}, {kTopic, "dlq.a"}, {kCopies, "true"}}, true), source);
  EXPECT_EQ(follow({{kTopic, "dlq.a"}, {kUser, "User:a"}, {kCopies, "true"}}), source);
}

TEST_F(LinkShareConfigs, KeepTheUserOfCopiesThatWereEnabledHere) {
  follow({{kTopic, "dlq.a"}, {kUser, "User:b"}});
  here[kCopies] = "true";
  EXPECT_EQ(follow({{kTopic, "dlq.a"}}),
            (Configs{{kTopic, "dlq.a"}, {kCopies, "true"}, {kCopyUser, "User:b"}}));
}

TEST_F(LinkShareConfigs, KeepTheCopiesOfASuperUserUnrestricted) {
  follow({{kTopic, "dlq.a"}, {kUser, "User:b"}});
  here.insert({{kCopies, "true"}, {kCopyUser, config::kUnrestrictedPrincipal}});
  EXPECT_EQ(follow({{kTopic, "dlq.a"}, {kUser, "User:c"}})[kCopyUser], "unrestricted");
}

TEST_F(LinkShareConfigs, GiveAMovedGroupANewOwnerAndTurnItsCopiesOff) {
  follow({{kTopic, "dlq.a"}, {kUser, "User:b"}, {kCopies, "true"}, {kCopyUser, "User:b"}});
  const Configs handed_over{{kTopic, "dlq.a"}, {kUser, "User:c"}, {kCopies, "true"}};
  EXPECT_EQ(follow(handed_over, true), handed_over);
  EXPECT_EQ(follow({{kCopies, "false"}}), (Configs{{kTopic, "dlq.a"}, {kUser, "User:c"}}));
}

TEST_F(LinkShareConfigs, ForgetADeletionFromBeforeAReversal) {
  follow({{"a", "1"}});
  here.erase("a");
  link.reverse = true;
  EXPECT_EQ(follow({{"a", "2"}}), (Configs{{"a", "2"}}));
}

TEST_F(LinkShareConfigs, TurnCopiesOffUnderAPrincipalOfThisCluster) {
  follow({{kTopic, "dlq.a"}, {kCopies, "true"}});
  here[kUser] = "User:b";
  EXPECT_EQ(follow({{kTopic, "dlq.a"}}), (Configs{{kTopic, "dlq.a"}, {kUser, "User:b"}}));
}

// Goal: a former primary gets what has changed at its standby, and follows it from then on.
TEST_F(LinkShareConfigs, ReturnWithAReversal) {
  const Configs original{{"a", "1"}, {"b", "1"}, {kTopic, "dlq.a"}, {kCopies, "true"}};
  link.source_cluster_id = image->cluster_id().to_string();
  follow(original);
  Configs standby = std::exchange(here, original);
  standby.erase(kCopies);
  standby.erase("b");
  standby[kUser] = "User:a";
  link.source_cluster_id = "source";
  link.reverse = true;
  EXPECT_EQ(follow(standby), (Configs{{"a", "1"}, {kTopic, "dlq.a"}, {kUser, "User:a"}}));
  link.reverse = false;
  EXPECT_EQ(follow({{"a", "2"}}), (Configs{{"a", "2"}}));
}

// Goal: copied dead letters take only their source's records, until somebody here adopts them.
TEST_F(LinkShareConfigs, ExposeNoOtherTopic) {
  meta::Mirror unrelated = mirror("migrated", meta::MirrorState::kPromoted);
  unrelated.link = "deleted";
  add_topic("migrated", unrelated);
  add_topic("jobs", mirror("jobs"));
  add_topic("dlq.a", mirror("dlq.a"));
  add_topic("own");
  follow({{kTopic, "dlq.a"}});
  EXPECT_FALSE(would_expose_to_source(*image, here, "jobs"));
  EXPECT_TRUE(would_expose_to_source(*image, here, "own"));
  EXPECT_TRUE(would_expose_to_source(*image, here, "migrated"));
  for (const char* key : {kTopic, kUser, config::kCopiedConfigsKey}) {
    Configs changed = here;
    changed[key] = "other";
    EXPECT_FALSE(would_expose_to_source(*image, changed, "own")) << key;
  }
}

// Goal: the guard outlasts the link and a snapshot, and another source does not end or inherit it.
TEST_F(LinkShareConfigs, ExposeNoOtherTopicAfterTheLink) {
  add_topic("jobs", mirror("jobs"));
  add_topic("own");
  follow({{kTopic, "dlq.a"}});
  set_mirror("jobs", mirror("jobs", meta::MirrorState::kPromoted));
  store_link(/*is_removed=*/true);
  const proto::Snapshot snapshot = meta::to_snapshot(*image);
  image = meta::from_snapshot(snapshot).value();
  EXPECT_FALSE(would_expose_to_source(*image, here, "jobs"));
  EXPECT_TRUE(would_expose_to_source(*image, here, "own"));
  link.source_cluster_id = "other";
  store_link();
  add_topic("others", mirror("others"));
  set_mirror("jobs", mirror("jobs", meta::MirrorState::kResyncing));
  EXPECT_TRUE(follow({{"a", "1"}}).contains("a"));
  EXPECT_FALSE(would_expose_to_source(*image, here, "jobs"));
  EXPECT_TRUE(would_expose_to_source(*image, here, "others"));
}

// Goal: a standby does not copy what its source would refuse to, until that adopts the configs.
TEST_F(LinkShareConfigs, ExposeNothingToTheSourceOfTheSource) {
  const Configs original{{kTopic, "dlq.a"}, {kCopies, "true"}};
  add_topic("jobs", mirror("jobs"));
  link.source_cluster_id = "third";
  follow(original);
  const Configs source = std::exchange(here, {});
  link.source_cluster_id = "source";
  EXPECT_EQ(follow(source), original);
  EXPECT_TRUE(would_expose_to_source(*image, here, "jobs"));
  EXPECT_TRUE(ShareConfigCopy(link, *image, {source}, here).needs_review(*image, {"jobs"}));
  follow(original);
  EXPECT_FALSE(would_expose_to_source(*image, here, "jobs"));
  EXPECT_FALSE(ShareConfigCopy(link, *image, {original}, here).needs_review(*image, {"jobs"}));
}

// Goal: an entry without an origin permits no copies, until the link has stored one.
TEST_F(LinkShareConfigs, ExposeNothingWithoutAnOrigin) {
  add_topic("jobs", mirror("jobs"));
  follow({{kTopic, "dlq.a"}});
  std::erase(here.at(config::kCopiedConfigsKey), '/');
  EXPECT_TRUE(would_expose_to_source(*image, here, "jobs"));
  follow({{kTopic, "dlq.a"}});
  EXPECT_FALSE(would_expose_to_source(*image, here, "jobs"));
}

// Goal: a former primary's dead letters stay its own when a reversal finds them unchanged.
TEST_F(LinkShareConfigs, KeepOwnDeadLettersInAReversal) {
  const Configs original{{kTopic, "dlq.a"}, {kCopies, "true"}};
  add_topic("dlq.a", mirror("dlq.a"));
  link.source_cluster_id = image->cluster_id().to_string();
  follow(original);
  const Configs standby = std::exchange(here, original);
  link.source_cluster_id = "source";
  link.reverse = true;
  follow(standby);
  EXPECT_TRUE(has_copied_configs(link, here));
  EXPECT_FALSE(would_expose_to_source(*image, here, "own"));
}

TEST_F(LinkShareConfigs, AreOnlyNamedWhileNoChecksumCanBeStored) {
  image = TestLinkImage().image;
  EXPECT_TRUE(follow({{"a", "1"}}).empty());
  EXPECT_THAT(differing, testing::ElementsAre("a"));
}

}  // namespace
}  // namespace broker
