#include "broker/link/core/link_comparison.h"

#include <gmock/gmock.h>

#include "broker/link/core/limits.h"
#include "common/meta/apply.h"

namespace broker {
namespace {

using testing::HasSubstr;

void expect_suspicion(const Suspicions& found, const std::string& message) {
  ASSERT_EQ(found.size(), message.empty() ? 0U : 1U) << message;
  if (!found.empty()) EXPECT_THAT(found[0].difference.message, HasSubstr(message));
}

// Goal: only what lasts is a difference, what is unreadable is never let go, and looking ends.
// Method: each word is one look, a second apart. A letter is a message about one item, `?` says
// that the item is unreadable, `!` is certain, and `-` is nothing.
TEST(Recheck, DecidesWhatLasts) {
  const std::pair<std::string, std::string> cases[] = {
      {"-", ""},      {"!", "!"},     {"a-", ""},   {"ab", ""},    {"aaa", "a"},
      {"aab", ""},    {"???", "?"},   {"?-", ""},   {"?aaa", "a"}, {"a?a", "a"},
      {"aa???", "?"}, {"??aaa", "a"}, {"??ab", ""}, {"aa?a", "a"}, {"aa?-", ""},
  };
  for (const auto& [looks, outcome] : cases) {
    SCOPED_TRACE(looks);
    Recheck recheck;
    std::optional<std::vector<LinkDifference>> differences;
    for (const char look : looks) {
      ASSERT_FALSE(differences.has_value());
      const auto basis = look == '?'   ? Suspicion::Basis::kUnreadable
                         : look == '!' ? Suspicion::Basis::kCertain
                                       : Suspicion::Basis::kMayPass;
      differences =
          recheck.after_look(Suspicions(look == '-' ? 0 : 1, {{"group", "g", {look}}, basis}),
                             std::chrono::seconds(2));
      recheck.waited_ms += 1000;
    }
    ASSERT_TRUE(differences.has_value());
    EXPECT_EQ(differences->empty() ? "" : differences->front().message, outcome);
  }
}

// Goal: a list that was cut says so.
TEST(Recheck, NamesItsLimit) {
  const Suspicions found(kVerifySuspicionsMax + 1, {{"acl", "a", "m"}, Suspicion::Basis::kCertain});
  EXPECT_THAT(Recheck().after_look(found, {}).value().back().message,
              HasSubstr("more differences"));
}

// Goal: lag is no difference, and neither is what a promoted topic has done since.
TEST(LinkComparison, ComparesOffsets) {
  const std::pair<PartitionBounds, std::string> cases[] = {
      {{0, 90, 0, 10}, ""},
      {{10, 90, 0, 10}, ""},
      {{0, 8, 0, 10}, "The source lacks records"},
      {{20, 90, 0, 10}, "never copied"},
      {{0, 10, 5, 10}, "lacks the source's oldest"},
      {{5, 10, 0, 10}, "that the source has deleted"},
      {{0, 10, 5, 50, 10}, ""},
      {{0, 10, 30, 50, 30}, "could not be compared"},
      {{10, 10, 30, 50, 30}, ""},
      {{0, 10, 30, 50, 30, 10}, ""},
      {{0, 12, 30, 50, 30, 10}, "not copied: it ends at offset 12"},
      {{0, 13, 0, 50, 10}, "not copied: it ends at offset 13"},
      {{0, 8, 0, 50, 10}, "lacks records that were copied"},
  };
  for (const auto& [bounds, message] : cases) {
    Suspicions found;
    compare_bounds("t-0", bounds, false, found);
    expect_suspicion(found, message);
  }
}

// Goal: a group differs only if it is behind what the mirror has.
TEST(LinkComparison, ComparesGroups) {
  const std::pair<GroupPosition, std::string> cases[] = {
      {{7, 7, 10}, ""},
      {{7, 9, 10}, ""},
      {{15, 10, 10}, ""},
      {{7, 5, 10}, "t-0 is 7 at the source and 5 here"},
      {{0, std::nullopt, 0}, "0 at the source and missing here"},
      {{7, 7, 10, false}, ""},
      {{7, 9, 10, false}, "9 here and lower at the source"},
      {{-1, 9, 10, false}, "9 here and missing at the source"},
  };
  for (const auto& [position, message] : cases) {
    Suspicions found;
    compare_group("g", "t-0", position, found);
    expect_suspicion(found, message);
  }
}

// Goal: a changed, a missing and an extra override are each named with both values.
TEST(LinkComparison, ComparesConfigs) {
  const std::pair<meta::Configs, std::string> cases[] = {
      {{{"a", "1"}}, ""},
      {{{"a", "2"}}, "a is '1' at the source and '2' here"},
      {{}, "a is '1' at the source and not set here"},
      {{{"a", "1"}, {"b", ""}}, "b is not set at the source and '' here"},
  };
  for (const auto& [here, message] : cases) {
    Suspicions found;
    compare_configs("t", {{"a", "1"}}, here, found);
    expect_suspicion(found, message);
  }
}

// The topics "mirror" and "promoted" belong to the link, and "own" does not. Each has 2 partitions.
meta::ImagePtr image_to_compare(const meta::Link& link) {
  meta::Builder builder(std::make_shared<meta::Image>(), base::Offset(0), 1);
  proto::Record record;
  const auto apply = [&] { EXPECT_TRUE(builder.apply(record).has_value()); };
  *record.mutable_link() = meta::record_of(link);
  apply();
  for (const std::string name : {"mirror", "promoted", "own"}) {
    const base::Uuid id{1, name.size()};
    record.mutable_topic()->set_name(name);
    meta::to_proto(id, record.mutable_topic()->mutable_topic_id());
    apply();
    for (const std::int32_t index : {0, 1}) {
      record.Clear();
      meta::to_proto(id, record.mutable_partition()->mutable_topic_id());
      record.mutable_partition()->set_partition(index);
      record.mutable_partition()->add_replicas(1);
      apply();
    }
    if (name == "own") continue;
    const auto state =
        name == "mirror" ? meta::MirrorState::kMirroring : meta::MirrorState::kPromoted;
    *record.mutable_mirror() = meta::record_of(id, {link.name, {9, 9}, state, {0, 0}});
    apply();
  }
  return builder.finish().image;
}

// Goal: a topic that is missing, skipped, recreated or of another size is named.
TEST(LinkComparison, ComparesTopics) {
  const meta::Link link{.name = "old", .topics = {"*"}, .excluded_topics = {"other"}};
  const meta::ImagePtr image = image_to_compare(link);
  const auto listed = [](std::string name, std::size_t partitions, base::Uuid id = {9, 9}) {
    return ListedTopic{.name = std::move(name),
                       .id = id,
                       .partitions = std::vector<ListedTopic::Partition>(partitions)};
  };
  const std::pair<ListedTopic, std::string> cases[] = {
      {listed("mirror", 2), ""},
      {listed("mirror", 2, {}), ""},
      {listed("mirror", 3), "3 at the source and 2 here"},
      {listed("mirror", 2, {8, 8}), "created again"},
      {listed("promoted", 1), ""},
      {listed("promoted", 3), "3 at the source and 2 here"},
      {listed("own", 2), "already exists here"},
      {listed("new", 2), "has not begun"},
  };
  for (const auto& [source, message] : cases) {
    Suspicions found;
    EXPECT_TRUE(is_compared_topic(link, *image, source.name, &source, {}));
    compare_topic(link, *image, source.name, &source, {}, found);
    expect_suspicion(found, message);
  }
  Suspicions found;
  EXPECT_FALSE(compare_topic(link, *image, "mirror", nullptr, {}, found));
  expect_suspicion(found, "does not have the topic");
  const ListedTopic other = listed("other", 1);
  const ListedTopic own = listed("own", 2);
  EXPECT_FALSE(is_compared_topic(link, *image, "other", &other, {}));
  const SourceMirrors mirrors{{"own", {{}, image->cluster_id().to_string()}}};
  EXPECT_FALSE(is_compared_topic(link, *image, "own", &own, mirrors));
  EXPECT_TRUE(is_compared_topic({.name = "empty", .topics = {"*"}}, *image, "own", &own, mirrors));
}

}  // namespace
}  // namespace broker
