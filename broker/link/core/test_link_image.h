// Builds the metadata of a cluster with the link "old", for tests. Broker 1 leads every partition.
#pragma once

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "common/base/level.h"
#include "common/base/random.h"
#include "common/meta/access.h"
#include "common/meta/apply.h"
#include "proto/records.pb.h"

namespace broker {

inline base::Uuid test_topic_id(std::string_view name) {
  base::Random random = base::Random(1).split(name);
  return base::Uuid::random(random);
}

class TestLinkImage {
 public:
  static constexpr std::int32_t kLeaderEpoch = 1000;

  TestLinkImage() {
    proto::Record record;
    meta::to_proto(test_topic_id("cluster"), record.mutable_cluster()->mutable_cluster_id());
    apply(record);
    *record.mutable_link() = meta::record_of(link);
    apply(record);
  }

  // The source's topic of the same name has the ID test_topic_id("source " + name).
  static meta::Mirror mirror(const std::string& name,
                             meta::MirrorState state = meta::MirrorState::kMirroring) {
    meta::Mirror made{.link = "old",
                      .source_topic_id = test_topic_id("source " + name),
                      .state = state,
                      .first_offsets = {0}};
    if (made.is_promoted()) made.promoted_epoch = base::LeaderEpoch(kLeaderEpoch);
    return made;
  }

  // The topic has one partition.
  void add_topic(const std::string& name, const std::optional<meta::Mirror>& as = std::nullopt) {
    proto::Record record;
    record.mutable_topic()->set_name(name);
    meta::to_proto(test_topic_id(name), record.mutable_topic()->mutable_topic_id());
    apply(record);
    auto& partition = *record.mutable_partition();
    meta::to_proto(test_topic_id(name), partition.mutable_topic_id());
    partition.add_replicas(1);
    partition.add_isr(1);
    partition.set_leader(1);
    partition.set_leader_epoch(kLeaderEpoch);
    apply(record);
    if (as) set_mirror(name, *as);
  }

  void set_mirror(const std::string& name, const meta::Mirror& as) {
    proto::Record record;
    *record.mutable_mirror() = meta::record_of(test_topic_id(name), as);
    apply(record);
  }

  void finalize() {
    proto::Record record;
    record.mutable_feature()->set_name("moldau.version");
    record.mutable_feature()->set_level(base::kLossLevel);
    apply(record);
  }

  void store_link(bool is_removed = false) {
    proto::Record record;
    *record.mutable_link() = meta::record_of(link);
    record.mutable_link()->set_removed(is_removed);
    apply(record);
  }

  void elect_uncleanly(const std::string& name) {
    proto::Record record;
    meta::to_proto(test_topic_id(name), record.mutable_partition_change()->mutable_topic_id());
    record.mutable_partition_change()->set_unclean_leader_epoch(kLeaderEpoch);
    apply(record);
  }

  void retire(const std::string& name) {
    meta::Link stored = *image->link(link.name);
    stored.retired_topics = {name};
    proto::Record record;
    *record.mutable_link() = meta::record_of(stored);
    apply(record);
  }

  void add_acl(const auth::Acl& acl, bool is_copied) {
    proto::Record record;
    *record.mutable_acl() = meta::record_of(acl);
    apply(record);
    record.mutable_link_acl()->set_link(link.name);
    *record.mutable_link_acl()->mutable_acl() = meta::record_of(acl);
    if (is_copied) apply(record);
  }

  void apply(const proto::Record& record) {
    meta::Builder builder(image, base::Offset(image->offset().value() + 1), 1);
    const auto applied = builder.apply(record);
    EXPECT_TRUE(applied) << applied.error();
    image = builder.finish().image;
  }

  meta::Link link{.name = "old", .topics = {"*"}, .groups = {"*"}, .source_cluster_id = "source"};
  meta::ImagePtr image = std::make_shared<meta::Image>();
};

}  // namespace broker
