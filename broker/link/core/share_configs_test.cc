#include "broker/link/core/share_configs.h"

#include <gmock/gmock.h>

#include "broker/link/core/test_link_image.h"

namespace broker {
namespace {

// Goal: missing configs are copied singly, and a value of this cluster stays and is named.
TEST(LinkShareConfigs, AreCopiedUnlessTheyAreSetHere) {
  const TestLinkImage here;
  const auto plan =
      plan_share_configs(here.link, *here.image, {{"a", "1"}, {"b", "2"}, {"c", "3"}, {"d", "4"}},
                         {{"c", "3"}, {"d", "5"}});
  EXPECT_THAT(plan.changes,
              testing::ElementsAre(meta::Configs{{"a", "1"}}, meta::Configs{{"b", "2"}}));
  EXPECT_THAT(plan.differing_keys, testing::ElementsAre("d"));
}

// Goal: what the source has deleted or restricted since the copy is named.
TEST(LinkShareConfigs, NameWhatTheSourceHasWithdrawn) {
  const TestLinkImage here;
  const std::string user = "moldau.share.dead.letter.principal";
  const auto plan = plan_share_configs(here.link, *here.image, {{user, "User:a"}},
                                       {{user, "unrestricted"}, {"a", "1"}});
  EXPECT_THAT(plan.differing_keys, testing::ElementsAre("a", user));
}

// Goal: dead letters keep their user, and never go to a topic that belongs to this cluster.
TEST(LinkShareConfigs, GiveDeadLettersNoFurtherRights) {
  TestLinkImage here;
  const meta::Configs source{{"errors.deadletterqueue.topic.name", "dlq.a"},
                             {"errors.deadletterqueue.copy.record.enable", "true"},
                             {"moldau.share.dead.letter.principal", "User:a"},
                             {"moldau.share.dead.letter.copy.principal", "User:c"}};
  const auto changes = [&](const meta::Configs& ours) {
    return plan_share_configs(here.link, *here.image, source, ours).changes;
  };
  EXPECT_THAT(changes({}), testing::ElementsAre(source));
  EXPECT_TRUE(changes({{"errors.deadletterqueue.topic.name", "dlq.a"},
                       {"moldau.share.dead.letter.principal", "User:b"}})
                  .empty());
  EXPECT_TRUE(changes({{"errors.deadletterqueue.copy.record.enable", "true"}}).empty());
  here.add_topic("dlq.a", std::nullopt);
  EXPECT_TRUE(changes({}).empty());
}

}  // namespace
}  // namespace broker
