// Tests the records of cluster links, and the patterns that select topics and groups.
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "common/base/random.h"
#include "common/meta/access.h"
#include "common/meta/apply.h"
#include "common/meta/link_pattern.h"
#include "common/meta/mirror_configs.h"

namespace meta {
namespace {

constexpr base::Uuid kMirrorId{4, 2};
// This is the encoding of field 30 with the value 1, which no record of this release has.
constexpr const char* kLaterField = "\xf0\x01\x01";

class LinkRecords : public testing::Test {
 protected:
  ApplyResult<Step> try_batch() {
    const std::string bytes = batch.SerializeAsString();
    batch.Clear();
    return apply_entry(image, image->offset() + 1, 1, bytes);
  }
  // Each step also checks the snapshot, and the delta against the one from a comparison.
  Delta commit() {
    Step step = try_batch().value();
    const Delta compared = difference(*image, *step.image);
    EXPECT_EQ(step.delta.links_changed, compared.links_changed);
    EXPECT_EQ(step.delta.topics.size(), compared.topics.size());
    EXPECT_TRUE(*from_snapshot(to_snapshot(*step.image)).value() == *step.image);
    image = step.image;
    return step.delta;
  }
  proto::LinkRecord* put_link(const std::string& name, bool removed = false) {
    auto* record = batch.add_records()->mutable_link();
    record->set_name(name);
    record->set_removed(removed);
    return record;
  }
  static proto::AclRecord acl_on(const std::string& topic) {
    return record_of(auth::Acl{.principal = "User:a", .name = topic});
  }
  void put_acl(const std::string& topic, bool removed = false) {
    auto* record = batch.add_records()->mutable_acl();
    *record = acl_on(topic);
    record->set_removed(removed);
  }
  void put_mark(const std::string& link, const std::string& topic) {
    auto* record = batch.add_records()->mutable_link_acl();
    EXPECT_TRUE(record->ParseFromString(kLaterField));
    record->set_link(link);
    *record->mutable_acl() = acl_on(topic);
  }
  void put_topic() {
    auto* record = batch.add_records()->mutable_topic();
    record->set_name("t");
    to_proto(kMirrorId, record->mutable_topic_id());
  }
  void put_mirror(const Mirror& mirror) {
    *batch.add_records()->mutable_mirror() = record_of(kMirrorId, mirror);
  }

  ImagePtr image = std::make_shared<Image>();
  proto::RecordBatch batch;
};

// Goal: every setting survives the record, and only a change of links gives another pointer.
TEST_F(LinkRecords, KeepEverySetting) {
  const Link link{"a", {"h:1"}, "c", {"t"}, {"u"}, {"g"}, {"h"}, true, true, 5, true, true, "id"};
  *put_link("a") = record_of(link);
  const ImagePtr empty = image;
  EXPECT_TRUE(commit().links_changed);
  EXPECT_EQ(*image->link("a"), link);
  EXPECT_TRUE(empty->links()->empty());
  const auto links = image->links();
  put_topic();
  EXPECT_FALSE(commit().links_changed);
  EXPECT_EQ(image->links(), links);
  put_link("a", /*removed=*/true);
  EXPECT_FALSE(commit().empty());
  EXPECT_EQ(image->link("a"), nullptr);
}

// Goal: brokers learn of a mirror's new state even if no partition changes.
TEST_F(LinkRecords, ShowAMirrorsChangeAsOneOfItsTopic) {
  Mirror mirror{"a", {7, 7}, MirrorState::kPromoting, {3, 0}, 2, base::LeaderEpoch(9), 11};
  put_topic();
  put_mirror(mirror);
  commit();
  EXPECT_EQ(image->topic("t")->mirror, mirror);
  mirror.state = MirrorState::kPromoted;
  put_mirror(mirror);
  const TopicDelta changed = commit().topics.at(kMirrorId);
  EXPECT_TRUE(changed.before->is_mirror());
  EXPECT_FALSE(changed.after->is_mirror());
}

// Goal: a mark and its later fields go with the ACL or the link, but an ACL outlives its link.
TEST_F(LinkRecords, DropAMarkWithItsAclOrLink) {
  for (const char* name : {"a", "ab"}) put_link(name);
  for (const char* topic : {"x", "y", "z"}) put_acl(topic);
  put_mark("a", "x");
  put_mark("a", "y");
  put_mark("ab", "z");
  commit();
  put_acl("x", /*removed=*/true);
  put_acl("x");
  commit();
  EXPECT_EQ(image->access()->link_acls.size(), 2U);
  put_link("a", /*removed=*/true);
  commit();
  ASSERT_EQ(image->access()->link_acls.size(), 1U);
  EXPECT_EQ(image->access()->link_acls.begin()->key.first, "ab");
  EXPECT_EQ(image->later_fields().size(), 1U);
  EXPECT_EQ(image->access()->acls.size(), 3U);
}

// Goal: later blocks of producer IDs do not erase where the cluster left the shared range.
TEST_F(LinkRecords, KeepTheEndOfTheSharedRange) {
  for (const std::int64_t end : {3000, 0}) {
    auto* record = batch.add_records()->mutable_producer_ids();
    record->set_next_id(image->next_producer_id() + (std::int64_t{1} << 45));
    record->set_shared_range_end(end);
    commit();
    EXPECT_EQ(image->shared_range_end(), 3000);
  }
}

// Goal: records about unknown things are errors, and an unknown state is one of a later release.
TEST_F(LinkRecords, RefuseWhatDoesNotFit) {
  put_link("a", /*removed=*/true);
  EXPECT_FALSE(try_batch());
  put_link("a");
  put_mark("a", "x");
  EXPECT_FALSE(try_batch());
  put_acl("x");
  put_mark("a", "x");
  EXPECT_FALSE(try_batch());
  put_mirror({});
  EXPECT_FALSE(try_batch());
  put_topic();
  put_mirror({.state = static_cast<MirrorState>(5)});
  EXPECT_TRUE(is_of_later_release(try_batch().error()));
}

bool matches_by_recursion(std::string_view pattern, std::string_view name) {
  if (pattern.empty()) return name.empty();
  if (pattern.front() == '*') {
    return matches_by_recursion(pattern.substr(1), name) ||
           (!name.empty() && matches_by_recursion(pattern, name.substr(1)));
  }
  return name.starts_with(pattern.front()) &&
         matches_by_recursion(pattern.substr(1), name.substr(1));
}

// Goal: the matcher agrees with the definition. Method: short random texts, in which names may
// contain a star too, as group names can.
TEST(LinkPattern, MatchesLikeItsDefinition) {
  base::Random random(1);
  const auto text = [&] {
    std::string out(random.below(7), ' ');
    for (char& c : out) c = "ab*"[random.below(3)];
    return out;
  };
  for (int i = 0; i < 5000; ++i) {
    const std::string pattern = text();
    const std::string name = text();
    ASSERT_EQ(matches_pattern(pattern, name), matches_by_recursion(pattern, name))
        << pattern << " and " << name;
  }
}

// Goal: exclusions win, and the brokers' own topics are never followed.
TEST(LinkPattern, SelectsTopicsAndGroups) {
  const Link link{
      .topics = {"*"}, .excluded_topics = {"*.tmp"}, .groups = {"a*"}, .excluded_groups = {"ab"}};
  EXPECT_TRUE(follows_topic(link, "_schemas"));
  EXPECT_FALSE(follows_topic(link, "__consumer_offsets"));
  EXPECT_FALSE(follows_topic(link, "orders.tmp"));
  EXPECT_TRUE(follows_group(link, "abc"));
  EXPECT_FALSE(follows_group(link, "ab"));
  EXPECT_FALSE(follows_group(link, "b"));
  EXPECT_TRUE(is_local_topic_config("moldau.durability"));
  EXPECT_FALSE(is_local_topic_config("cleanup.policy"));
}

}  // namespace
}  // namespace meta
